/* host.h - shared by the verbs of `lbctl host`. A *host* is an address that backends or the targets of
 * forwards have. */
#ifndef LBSTATE_CTL_HOST_H
#define LBSTATE_CTL_HOST_H

#include "ctl/commands/traffic/inventory.h"

#include <netinet/in.h>

enum host_count {
    HOST_COUNT_NONE, /* No member holds the address, or none was asked. */
    HOST_COUNT_UNKNOWN,
    HOST_COUNT_KNOWN
};

/* A host in one load balancer or forward, however many backends or ports it has there. */
struct host_use {
    struct in6_addr host; /* As endpoint_parse_address() has it. */
    struct in6_addr listen;
    const struct inventory_entry *entry;

    /* Set by host_connections_read(). */
    enum host_count count;
    int64_t n_open;    /* If the count is unknown, the sum of the members that have answered. */
    double per_second; /* Negative: unknown. */
};

/* Valid until the next event of its inventory. */
struct host_uses {
    struct host_use *all; /* By host, and then by listen address; for free(). */
    size_t n;
};

/* Reads the first word. An IPv6 address may be in brackets. LBSTATE_INVALID. */
int host_parse(const struct ctl *ctl, struct in6_addr *ret_host, struct lbstate_error *error);

/* Returns the uses of HOST; NULL: those of all hosts. */
struct host_uses host_find_uses(const struct inventory *inventory, const struct in6_addr *host);

/* NULL: no served record with the address LISTEN leads to HOST. */
struct host_use *host_find_served(const struct host_uses *uses, const struct in6_addr *host,
                                  const struct in6_addr *listen);

/* True: BACKEND has the address at HOST, a struct in6_addr. */
bool host_has_backend(const void *host, const struct lbstate_backend *backend);

/* Returns LBSTATE_REFUSED for the host of the first word, which no record has. */
int host_refuse_unknown(const struct ctl *ctl, struct lbstate_error *error);

/* LBSTATE_REFUSED: no load balancer has HOST. */
int host_check_backends(const struct inventory *inventory, const struct in6_addr *host,
                        struct lbstate_error *error);

/* Warns of the forwards that lead to HOST. */
void host_warn_of_forwards(const struct inventory *inventory, const struct in6_addr *host);

/* Waits until the backends of HOST have no connection left, and says so. LBSTATE_TIMEOUT after
 * --timeout. LBSTATE_REFUSED: one is active, or all were removed. In host_wait.c. */
int host_await(struct inventory *inventory, const struct in6_addr *host,
               struct lbstate_error *error);

/* Waits until no checked target of HOST's active backends is offline or unknown, and each has passed a
 * probe that began after SINCE_US on the monotonic clock. Then it says so.
 * LBSTATE_TIMEOUT after --timeout. LBSTATE_REFUSED: no backend is active. In host_online.c. */
int host_await_online(struct inventory *inventory, const struct in6_addr *host, uint64_t since_us,
                      struct lbstate_error *error);

/* Warns of the targets that host_await_online() would wait for. In host_online.c. */
void host_warn_of_offline(const struct inventory *inventory, const struct in6_addr *host);

#endif
