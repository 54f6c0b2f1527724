/* pool.h - the servers behind a virtual server or a frontend, and how they are checked and chosen. */
#ifndef LBSTATE_CONVERT_POOL_H
#define LBSTATE_CONVERT_POOL_H

#include "convert/directive.h"

#define POOL_TIMEOUT_MAX_S 1000000u /* Of traffic.idle_timeout and traffic.affinity_timeout. */

struct pool_server {
    struct directive *origin;
    const char *name;      /* NULL: it is named by its address. */
    const char *host;      /* As written. */
    const char *addresses; /* With commas; each becomes a backend. */
    uint16_t port;         /* 0: the listen port. */
    unsigned weight;       /* 0: it is drained. */
    bool is_backup;
    bool is_disabled;
    struct string_map check; /* The keys healthcheck*; empty: it isn't checked. */
    struct pool_server *next;
};

struct pool {
    struct directive *origin;
    const char *protocol; /* "tcp" or "udp". */
    struct pool_server *servers;
    struct pool_server *last_server;
    size_t n_servers;
    struct string_map config; /* As for a load balancer that has only this pool. */
    struct directive *limit;  /* A limit of connections that may protect the servers, or NULL. */
};

struct check_times {
    unsigned interval_s;
    unsigned timeout_s;
    unsigned fall;
    unsigned rise;
};

struct pool *pool_create(struct conversion *c, struct directive *origin, const char *protocol);

/* Returns a new server with the weight 1. NULL: it is left out, and ORIGIN has a note. */
struct pool_server *pool_add_server(struct conversion *c, struct pool *pool,
                                    struct directive *origin, const char *host, const char *port);

/* Switches the check in the keys CHECK on. It sets all times, because lbstate's defaults differ. */
void pool_set_times(struct conversion *c, struct string_map *check, struct check_times times);

/* Translate the statement D, or NULL, that names the port or the address for the probes of SERVER. */
void pool_set_check_port(struct conversion *c, struct pool_server *server, struct directive *d);
void pool_set_check_address(struct conversion *c, const struct pool_server *server,
                            struct directive *d);

/* Sets traffic.balance=single for a CAUSE that takes the first usable server. */
void pool_use_first(struct conversion *c, struct pool *pool, struct directive *cause);

bool pool_is_single(const struct pool *pool);
bool pool_has_backup(const struct pool *pool);

/* Makes one check of those of the servers, and brings the weights into lbstate's range. */
void pool_finish(struct conversion *c, struct pool *pool);

/* Says that the limit of POOL is unsafe to drop, if a database is behind LISTEN_PORT. */
void pool_judge_limit(struct conversion *c, const struct pool *pool, uint16_t listen_port);

bool pool_equal(const struct pool *a, const struct pool *b);

#endif
