/* loader.h - changes the nftables tables from the old plans of the services to the new ones. The
 * functions block. Only one thread at a time may use a loader. */
#ifndef LBSTATE_TRAFFIC_LOADER_H
#define LBSTATE_TRAFFIC_LOADER_H

#include "traffic/dataplane/host/bridges.h"
#include "traffic/dataplane/nat/address_state.h"
#include "traffic/dataplane/netlink/element.h"
#include "traffic/dataplane/netlink/transactions.h"
#include "traffic/dataplane/ruleset/ruleset.h"
#include "traffic/model/plan/plan.h"

struct loader;
struct mnl_socket;

/* Call it while few descriptors are open (ruleset_open()). The errors are forwarding_open()'s. */
MUST_CHECK int loader_open(struct loader **ret_loader, struct error *error);

/* LOADER may be NULL. */
void loader_close(struct loader *loader);

/* Appends the kernel's elements of SET_HELD, SET_PARENTS and SET_SOURCE_SLOTS to OUT. */
MUST_CHECK int loader_read_held(struct loader *loader, struct elements *out, struct error *error);

/* The next loader_change() or loader_rebuild() moves the hooks for direct return to ENTRANCES. */
void loader_set_entrances(struct loader *loader, const struct entrances *entrances);

/* Applies CHANGES in one transaction, or in several if they have thousands of elements. A service
 * is never split. After a failure the table needs loader_rebuild(). ERROR_NOT_FOUND and
 * ERROR_CONFLICT: the table wasn't as expected. */
MUST_CHECK int loader_change(struct loader *loader, struct load_change *changes, size_t n_changes,
                             struct error *error);

/* Reloads the rules, and leaves only the elements of the new plans in CHANGES, whatever the table
 * had. Correct elements stay in place, with their counters. BRIDGES and EXTRAS are passed to
 * ruleset_load(). */
MUST_CHECK int loader_rebuild(struct loader *loader, const struct bridges *bridges,
                              struct ruleset_extras extras, struct load_change *changes,
                              size_t n_changes, struct error *error);

/* Sends the nftables transaction BATCH through SOCKET, and closes BATCH. It is recorded as this
 * daemon's, and causes no rebuild. Any thread may call it, also during a load. Fails as in
 * nfnetlink.h. */
MUST_CHECK int loader_send(struct loader *loader, struct mnl_socket *socket, struct buffer batch,
                           struct error *error);

/* Calls sets_renew() for the expiring elements FORMER, from any thread. Errors are only logged. */
void loader_keep_former(struct loader *loader, struct mnl_socket *socket,
                        const struct elements *former);

/* Why optional rules were left out. ERROR_NONE: the rules are loaded, or weren't asked for. */
struct left_out_rules {
    struct error bridges;
    struct error timeouts; /* Why the rules for the flows' idle timeouts were refused. */
    struct error arp;      /* Why the table of the family arp (mute.h) was refused. */
    struct kernel_gaps gaps;
};

/* Returns why the last rebuild has left out optional rules. LOADER owns the result. */
const struct left_out_rules *loader_get_left_out(const struct loader *loader);

/* Logs what the last rebuild has left out. HAS_FAILED: the whole rebuild has failed. */
void loader_log_left_out(const struct loader *loader, bool has_failed);

/* Renews the elements of RULESET_ALIVE_SET and PORT_ORDER_SET. A rebuild does so, too. */
MUST_CHECK int loader_keep_alive(struct loader *loader, struct error *error);

/* Switches the MSS clamp (TOO_BIG_CLAMP_SET) on or off. The table must have the rules for BGP. */
MUST_CHECK int loader_clamp(struct loader *loader, bool clamps, struct error *error);

/* True: some elements are still to be added. A load of over a thousand changes postpones new
 * counters of targets, the elements of reconnects.h, and NAT for new DSR services. The next
 * loader_change() first adds them all. Without changes it adds only one transaction's worth; if it
 * only holds or releases addresses, it adds none. The loader borrows the plans of these elements
 * until they are added, the kernel refuses them, or the next rebuild. */
bool loader_has_postponed(const struct loader *loader);

/* False: the table of the family inet was missing when the last rebuild began. */
bool loader_has_found_table(const struct loader *loader);

/* True: the rules for direct return were loaded since the last call of this function. */
bool loader_take_direct_load(struct loader *loader);

/* LOADER owns the result. Any thread may call this function, also during a load. */
struct transactions *loader_get_transactions(const struct loader *loader);

#endif
