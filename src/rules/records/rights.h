/* rights.h - what a client with a certificate may do. Pure functions.
 *
 * Where a function takes RIGHTS that may be NULL, NULL stands for a client that no certificate
 * limits: one of a Unix socket, or a member. */
#ifndef LBSTATE_RULES_RIGHTS_H
#define LBSTATE_RULES_RIGHTS_H

#include "base/arena.h"
#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum rights_type {
    RIGHTS_NONE, /* The certificate isn't trusted, or there is none. */
    RIGHTS_METRICS,
    RIGHTS_READ_ONLY,
    RIGHTS_REGISTRATION, /* Reads, and writes its own backends. It is always restricted. */
    RIGHTS_CLIENT,       /* Reads and writes. Unless it is restricted, it is an administrator. */
};

struct rights {
    enum rights_type type;
    bool is_restricted; /* To PROJECTS. */
    const char *const *projects;
    size_t n_projects;
    const char *name;   /* Of the certificate, for events; NULL: unknown. */
    int64_t expires_at; /* Wall clock, seconds; 0: unknown. */
};

/* Of an untrusted client. It is restricted to no project. */
extern const struct rights rights_none;

/* Returns the `type` of a certificate; "" for RIGHTS_NONE. */
const char *rights_type_name(enum rights_type type);

/* Returns RIGHTS_NONE for an unknown NAME. */
enum rights_type rights_type_parse(const char *name);

/* True: RIGHTS, which may be NULL, are those of an administrator. */
bool rights_are_all(const struct rights *rights);

/* True: RIGHTS, which may be NULL, don't reach all projects. */
bool rights_are_restricted(const struct rights *rights);

/* True: RIGHTS, which may be NULL, reach the records of PROJECT. */
bool rights_have_project(const struct rights *rights, const char *project);

/* The same. ERROR_FORBIDDEN, in the field "project", whether the project exists or not. */
MUST_CHECK int rights_check_project(const struct rights *rights, const char *project,
                                    struct error *error);

/* True: RIGHTS allow all that OTHER allow. */
bool rights_cover(const struct rights *rights, const struct rights *other);

/* Returns a deep copy in ARENA. NULL: out of memory. */
const struct rights *rights_copy(const struct rights *rights, struct arena *arena);

#endif
