/* conversion.h - the state of one conversion. Its arena owns all that the functions of this folder
 * return. */
#ifndef LBSTATE_CONVERT_CONVERSION_H
#define LBSTATE_CONVERT_CONVERSION_H

#include "base/hash_table.h"
#include "base/string_map.h"
#include "convert/settings.h"

struct conversion {
    const struct convert_options *options;
    const struct convert_io *io;
    struct arena arena;
    struct hash_table index;

    /* The input. The children of these two are the top levels of all files. */
    struct directive *keepalived;
    struct directive *haproxy;
    size_t n_directives;
    size_t n_files;
    size_t input_size;
    struct missing_include *missing_includes;

    /* The names of the nodes are sorted, and begin at 1. The node 0 has the files that name none. */
    const char *nodes[1 + CONVERT_NODES_MAX];
    unsigned n_nodes;
    unsigned node;                          /* Whose file is being read. */
    unsigned nodes_of_dialect[DIALECT_MAX]; /* A bit for each node that has such statements. */

    struct vrrp_instance *instances;
    struct local_path *local_paths;
    struct directive *stopping_script; /* The first that stops keepalived, or NULL. */
    bool assumes_root;                 /* A local file runs a program for which no user is named. */
    bool runs_check_scripts;
    bool loses_proxy_features; /* See struct convert_result. */
    bool replaces_haproxy;     /* HAProxy has frontends, and keeps none. */
    bool serves_wildcard;      /* A load balancer has a port that HAProxy had at all addresses. */

    /* The table of VIPs. */
    struct vip_entry *vips[CONVERT_VIPS_MAX];
    size_t n_vips;
    size_t n_listeners;
    size_t n_targets;
    size_t n_set_steps;
    const char *parent;   /* The network's interface, or NULL. */
    unsigned failover_ms; /* 0: the default. */
    bool has_failed;      /* A verdict is CONVERT_ERROR, so the table of VIPs may be incomplete. */
};

/* The memory is zeroed. */
void *conversion_alloc(struct conversion *c, size_t size);
char *conversion_copy(struct conversion *c, const char *text, size_t size);
char *conversion_printf(struct conversion *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Returns the text of BUFFER, and closes it. */
char *conversion_take(struct conversion *c, struct buffer *buffer);

/* Returns the next item of a list with commas, and advances *LIST. NULL: the list has ended. */
char *conversion_next_item(struct conversion *c, const char **list);

/* NODES has a bit for each node that has something. Returns the name of a node that lacks it,
 * although it has files in DIALECT. NULL: there is none, or a file of all nodes has it. */
const char *conversion_find_other_node(const struct conversion *c, enum dialect dialect,
                                       unsigned nodes);

/* KEY and VALUE are borrowed. */
void conversion_set(struct conversion *c, struct string_map *map, const char *key,
                    const char *value);

/* The index has a value for each NAME in each SCOPE, which is any pointer. NULL: there is none. */
void conversion_put(struct conversion *c, const void *scope, const char *name, void *value);
void *conversion_get(const struct conversion *c, const void *scope, const char *name);

#endif
