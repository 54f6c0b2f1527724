/* request_body.h - the bodies of requests of /1.0 that aren't records. Absent text is "", unless a
 * struct says otherwise. rules/records/body.h and rules/records/cluster_body.h read them. */
#ifndef LBSTATE_ENTITY_REQUEST_BODY_H
#define LBSTATE_ENTITY_REQUEST_BODY_H

#include "base/string_map.h"

#include <stdbool.h>
#include <stddef.h>

//generate-database:mapper target request_body.mapper
//
//generate-database:mapper json -e config_body *
//generate-database:mapper json -e sql_body *
//generate-database:mapper json -e cluster_body *
//generate-database:mapper json -e cluster_object_body *
//generate-database:mapper json -e cluster_group_body *
//generate-database:mapper json -e cluster_action_body *
//generate-database:mapper json -e cluster_own_body *

struct config_body {
    struct string_map config;
};

struct sql_body {
    const char *database;
    const char *query;
};

struct cluster_body {
    const char *server_name;
    const char *server_address;
    const char *cluster_address;
    const char *cluster_token;
    bool enabled;
};

/* A member or a group: its fields, or a new name. */
struct cluster_object_body {
    const char *server_name; /* Of a member. */
    const char *name;        /* Of a group. */
    const char *description;
    const char *failure_domain;
    const char **roles;
    size_t n_roles;
    const char **groups;
    size_t n_groups;
    const char **members;
    size_t n_members;
    struct string_map config;
    /* The body has the member, and it isn't null. */
    bool has_description;    //db: json=no
    bool has_failure_domain; //db: json=no
    bool has_roles;          //db: json=no
    bool has_groups;         //db: json=no
    bool has_members;        //db: json=no
    bool has_config;         //db: json=no
};

/* A group in a transaction of /2.0. */
struct cluster_group_body {
    const char *name;
    const char *description;
    struct string_map config;
    const char **members; //db: max=256
    size_t n_members;
};

struct cluster_action_body {
    const char *action;
    const char *mode;
};

/* The fields that a member changes in its own record. NULL: unchanged. */
struct cluster_own_body {
    const char *address;
    const char *key_pin;
    const char *next_key_pin;
};

#endif
