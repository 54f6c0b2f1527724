/* project.h - the rules of projects. All errors are ERROR_INVALID unless stated otherwise. */
#ifndef LBSTATE_RULES_PROJECT_H
#define LBSTATE_RULES_PROJECT_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/project.h"

#include <stdbool.h>
#include <stddef.h>

/* The project that always exists. */
#define PROJECT_DEFAULT "default"

/* Checks a project's name. ERROR_INVALID in Incus' words. */
MUST_CHECK int project_validate_name(const char *name, struct error *error);

/* Checks the config: features.*, restricted, restricted.networks.subnets, user.*, limits.networks,
 * ... ERROR_INVALID: `Invalid project configuration key "foo"`, or the message about the value.
 * ERROR_TOO_LARGE: see record_size.h. */
MUST_CHECK int project_validate(const struct project *project, struct error *error);

/* The part of project_validate() that checks each key and its value alone. */
MUST_CHECK int project_check_syntax(const struct project *project, struct error *error);

/* Checks that a project can have each key of CONFIG with an empty value. Such keys aren't stored, so
 * the other checks don't see them. */
MUST_CHECK int project_check_empty_keys(const struct string_map *config, struct error *error);

/* Sets the absent features that Incus enables for a new project. */
MUST_CHECK int project_fill_config(struct project *project, struct arena *arena,
                                   struct error *error);

/* Copies the config keys that the daemon fills in from CURRENT to PROJECT, its new version, unless
 * PROJECT has them. ERROR_NO_MEMORY. */
MUST_CHECK int project_keep_filled(const struct project *current, struct project *project,
                                   struct arena *arena, struct error *error);

/* Whether the project has its own networks; if not, it uses those of "default". */
bool project_has_networks(const struct project *project);

/* True: the project's restricted.* keys are in force. */
bool project_is_restricted(const struct project *project);

/* Whether limits.networks allows N networks. It never limits the default project. */
bool project_allows_networks(const struct project *project, size_t n);

/* True: users of the project may see and use the network with that name. */
bool project_allows_network(const struct project *project, const char *network);

/* True: a project with its own networks also uses this network of "default", unless it has one of
 * that name. For that it must be restricted, and have the name in restricted.networks.access. */
bool project_shares_network(const struct project *project, const char *network);

/* True: networks of the project may use this uplink. */
bool project_allows_uplink(const struct project *project, const char *uplink);

#endif
