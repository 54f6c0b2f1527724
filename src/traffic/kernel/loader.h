/* loader.h - brings the nftables table from one state of the services to the next.
 * The functions block. One thread at a time may use a loader. */
#ifndef LBSTATE_TRAFFIC_LOADER_H
#define LBSTATE_TRAFFIC_LOADER_H

#include "traffic/host/bridges.h"
#include "traffic/kernel/element.h"
#include "traffic/kernel/ruleset_fallback.h"
#include "traffic/kernel/ruleset.h"
#include "traffic/kernel/transactions.h"
#include "traffic/plan/plan.h"

struct loader;
struct mnl_socket;

struct load_change {
    struct ip address;
    const struct plan *old_plan; /* NULL: none. */
    const struct plan *new_plan;
    bool was_held;
    bool is_held;

    /* Set if the kernel has refused the service, and so has no element of it. For free(). */
    char *refusal;
};

/* Call it early, as ruleset_open() says. ERROR_FORBIDDEN: the process lacks CAP_NET_ADMIN. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int loader_open(struct loader **ret_loader, struct error *error);

/* LOADER may be NULL. */
void loader_close(struct loader *loader);

/* Adds the elements of SET_HELD, SET_PARENTS and SET_SOURCE_SLOTS to OUT. */
MUST_CHECK int loader_read_held(struct loader *loader, struct elements *out, struct error *error);

/* The next of the two calls below moves the hooks for direct return to ENTRANCES. */
void loader_set_entrances(struct loader *loader, const struct entrances *entrances);

/* Applies CHANGES in one transaction, or in several if they have thousands of elements. A service
 * is never split. After a failure the table needs loader_rebuild(). ERROR_NOT_FOUND and
 * ERROR_CONFLICT say that it wasn't as expected. */
MUST_CHECK int loader_change(struct loader *loader, struct load_change *changes, size_t n_changes,
                             struct error *error);

/* Makes the table have the rules, and only the new services of CHANGES, whatever it had before.
 * Elements that are right stay in place, with their counters. BRIDGES and EXTRAS are for
 * ruleset_load(). */
MUST_CHECK int loader_rebuild(struct loader *loader, const struct bridges *bridges,
                              struct ruleset_extras extras, struct load_change *changes,
                              size_t n_changes, struct error *error);

/* Sends a transaction through SOCKET, so that it doesn't count as that of another program. It may be
 * called while another thread loads. The errors are those of nfnetlink.h. */
MUST_CHECK int loader_send(struct loader *loader, struct mnl_socket *socket,
                           const struct buffer *batch, struct error *error);

/* Adds or renews elements of the sets for removed targets, if it can. It is like loader_send(). */
void loader_keep_former(struct loader *loader, struct mnl_socket *socket,
                        const struct elements *former);

/* Returns why the last rebuild has left out optional rules. It belongs to LOADER. */
const struct left_out_rules *loader_get_left_out(const struct loader *loader);

/* See RULESET_ALIVE_SET. A rebuild includes it. */
MUST_CHECK int loader_keep_alive(struct loader *loader, struct error *error);

/* Fills or empties TOO_BIG_CLAMP_SET. The table must have the rules for BGP. */
MUST_CHECK int loader_clamp(struct loader *loader, bool clamps, struct error *error);

/* True: a call had over a thousand changes, and has left out the new counters of targets, the
 * elements of reconnects.h, and the translation of new direct services. The next loader_change() adds
 * them first, unless it only holds or releases addresses. One without changes adds a part. Connections
 * aren't counted for a target until then. The loader borrows those services until then, or until their
 * refusal or the next rebuild. */
bool loader_has_postponed(const struct loader *loader);

/* False: the table of the family inet was missing when the last rebuild began. */
bool loader_has_found_table(const struct loader *loader);

/* True: the rules for direct return were loaded since the last call. See MAPS_RESTORING_SET. */
bool loader_take_direct_load(struct loader *loader);

/* They belong to LOADER. It may be called while another thread loads. */
struct transactions *loader_get_transactions(const struct loader *loader);

#endif
