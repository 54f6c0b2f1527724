/* try_mark.h - how a node recognizes the tries of another member (selftest/tries.h), which it neither
 * counts nor traces.
 *
 * A try has a source port above those that Linux gives its clients. A few clients of other systems have
 * such a port too, so what must be exact also tests the mark: IPv4's identification, or IPv6's flow
 * label. Answers lack the mark. */
#ifndef LBSTATE_TRAFFIC_TRY_MARK_H
#define LBSTATE_TRAFFIC_TRY_MARK_H

#include <stdbool.h>
#include <stdint.h>

#define TRY_PORT_FIRST 61000
#define TRY_PORTS      64
#define TRY_MARK       27746
#define TRY_HOPS       64

/* The same for nft. */
#define TRY_PORTS_TEXT "61000-61063"
#define TRY_MARK_TEXT  "27746"
#define TRY_HOPS_TEXT  "64"

static inline bool try_has_port(uint32_t port)
{
    return port >= TRY_PORT_FIRST && port < TRY_PORT_FIRST + TRY_PORTS;
}

#endif
