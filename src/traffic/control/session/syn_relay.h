/* syn_relay.h - keeps the SYNs that syn_pause.h drops, and sends each to the machine that announces
 * its address next. A client would repeat its SYN only after a second.
 *
 * The next holder gets an ordinary packet, as from a router, so it may run any release. The relay
 * has its own thread and sockets, because the daemon closes all others while the addresses move. */
#ifndef LBSTATE_TRAFFIC_SYN_RELAY_H
#define LBSTATE_TRAFFIC_SYN_RELAY_H

#include "base/error.h"
#include "rules/ip.h"
#include "traffic/net/mac.h"

#define SYN_RELAY_KEPT_MAX 16384 /* The most SYNs that are kept. Clients repeat the others. */

struct syn_relay;

struct paused_address {
    struct ip ip;
    int interface; /* The index of the interface. */
    struct mac own_mac;
    bool has_moved; /* Set by syn_relay_finish(): another machine has announced the address. */
};

/* Starts the relay's thread. Call it just before the pause begins. ADDRESSES is copied. The errors
 * are those of nflog_listen(), frame_socket_open() and thread_start(). */
MUST_CHECK int syn_relay_start(const struct paused_address *addresses, size_t n_addresses,
                               struct syn_relay **ret_relay, struct error *error);

/* Blocks until all addresses have moved or the pause has ended, logs the result, and frees RELAY.
 * RELAY may be NULL. ADDRESSES are those of syn_relay_start(). */
void syn_relay_finish(struct syn_relay *relay, struct paused_address *addresses);

#endif
