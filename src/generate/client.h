/* client.h - the types of liblbstate: what the `client` directives declare, and their files. */
#ifndef LBSTATE_GENERATE_CLIENT_H
#define LBSTATE_GENERATE_CLIENT_H

#include "base/buffer.h"
#include "generate/model.h"

/* include/lbstate/types.h has the same number, as LBSTATE_SLOTS. */
#define CLIENT_SLOTS 16

#define CLIENT_API_VERSION "2.0"
#define CLIENT_NOTICE      "/* Written by generate-database from the annotated headers. Don't edit. */\n"

/* What a kind can be in. Each is in the one before it. */
#define CLIENT_PARENTS_MAX 3
extern const char *const client_parents[CLIENT_PARENTS_MAX];

/* A public struct. */
struct client_type {
    struct location at;
    const char *name;       /* Without "lbstate_". */
    const char *tag;        /* Of its struct, without "lbstate_"; usually NAME. */
    const char *plural;     /* "load_balancers". */
    const char *api_name;   /* "load-balancer". */
    const char *collection; /* "load-balancers". */
    const char *noun;       /* In messages: "load_balancer". */
    const char *nouns;      /* "load_balancers". */
    struct entity *entity;
    struct member **members; /* In the order of their declarations, so that new ones come last. */
    size_t n_members;
    unsigned n_released; /* fields=: how many of them have no `schema=`; 0: not given. */
    unsigned n_slots;
    const struct member *optional; /* An array for which NULL differs from empty; or NULL. */

    /* For a kind of record. */
    unsigned kind; /* Its value in enum lbstate_kind; 0: the struct is only a part of records. */
    unsigned n_parents;   /* It is in the first so many of client_parents. */
    bool is_only_watched; /* It has no calls but free, and needs no key. */
    const struct member *key;
    const char *fixed;   /* For lbctl: a member that only a create sets, or NULL. */
    const char *ignored; /* For lbctl: further members that files may have, with commas; or NULL. */
};

struct client {
    struct client_type *types; /* Each comes after the types of its arrays. */
    size_t n_types;
    const struct client_type **kinds; /* By their numbers. */
    size_t n_kinds;
};

/* True: TYPE is a part of a load balancer that has calls of its own. Only the library has it as a
 * kind: it has no table, and no place in lists, watches and files. */
static inline bool client_type_is_part(const struct client_type *type)
{
    return type->n_parents == CLIENT_PARENTS_MAX;
}

/* The entities must have no errors. Reports those of the directives. */
void client_resolve(struct generator *generator, struct client *ret_client);

/* Returns the type of the entity with this name, or NULL. */
const struct client_type *client_find_type(const struct client *client, const char *entity);

/* Write lbstate/records.h, and the tables and functions behind it. */
void emit_client_header(struct arena *arena, const struct client *client, struct buffer *out);
void emit_client_source(struct arena *arena, const struct client *client, struct buffer *out);

/* Writes macros. KINDS(X, X_WATCHED) has X(LOAD_BALANCER, load_balancer) for each kind but the parts, by
 * number, or X_WATCHED if it has no calls. KINDS_TEXT and KINDS_WITH_CALLS_TEXT name them for messages.
 * FRONTEND_KINDS(X) has X(LOAD_BALANCER, load_balancer, STRUCT, "load-balancer", "load-balancers")
 * for each kind in networks that has calls. GENERATED_FILE_KINDS has the rows of lbctl's file_kinds[]. */
void emit_client_kinds(struct arena *arena, const struct client *client, struct buffer *out);

#endif
