#include "traffic/dataplane/ruleset/loader.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/xalloc.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/direct/too_big.h"
#include "traffic/dataplane/nat/port_reuse.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/dataplane/ruleset/service_elements.h"
#include "traffic/model/plan/diversion.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>

/* Once a transaction has this many elements, it takes no further service. It then usually fits the
 * largest send buffer that a process in a user namespace gets. */
#define PART_ELEMENTS 4096

/* A load of more changes than this postpones the targets' counters, which take 20% of its time. */
#define POSTPONING_CHANGES 1000

/* A loaded plan of which some elements are still to be added (loader_has_postponed()). Only the
 * plan is stored, because the elements of 10,000 services would take 9 MB. */
struct postponed {
    const struct plan *plan; /* NULL: the kernel has since refused the service. */
    bool is_new_direct;
};

struct loader {
    struct mnl_socket *socket;
    struct ruleset *ruleset;
    struct transactions *transactions;

    struct buffer postponed; /* An array of struct postponed. */
    struct left_out_rules left_out;
    struct ruleset_extras extras; /* Of the last rebuild. Only its flags outlast it. */
    bool has_found_table;         /* The table existed when the last rebuild began. */

    size_t n_direct;            /* The loaded services with direct return. */
    struct entrances entrances; /* The interfaces that should have hooks for direct return. */
    bool has_direct_rules;      /* The kernel has the rules for ENTRANCES. */
    bool has_loaded_direct;     /* The result for the next loader_take_direct_load(). */
};

struct load {
    struct loader *loader;
    const struct elements *found; /* The kernel's elements during a rebuild; otherwise NULL. */
    struct elements old;
    struct elements new;
    struct elements deleted;
    struct elements added;
    bool postpones;
    struct buffer postponed; /* Of struct postponed: plans with elements left out of ADDED. */
    struct elements former;  /* Expiring elements to add: those of SET_FORMER_* and SET_EXCUSED. */
};

static bool is_direct(const struct plan *plan)
{
    return plan != NULL && plan->service->is_direct;
}

static const struct plan *get_accepted(const struct load_change *change)
{
    return change->refusal == NULL ? change->new_plan : NULL;
}

int loader_open(struct loader **ret_loader, struct error *error)
{
    struct loader *loader = xcalloc(1, sizeof(*loader));

    if (nfnetlink_open(&loader->socket, error) != ERROR_NONE ||
        ruleset_open(&loader->ruleset, error) != ERROR_NONE ||
        transactions_open(&loader->transactions, error) != ERROR_NONE) {
        loader_close(loader);
        return (int)error->code;
    }
    *ret_loader = loader;
    return ERROR_NONE;
}

void loader_close(struct loader *loader)
{
    if (loader != NULL) {
        nfnetlink_close(loader->socket);
        transactions_close(loader->transactions);
        ruleset_close(loader->ruleset);
        buffer_close(&loader->postponed);
        free(loader);
    }
}

int loader_read_held(struct loader *loader, struct elements *out, struct error *error)
{
    int code = sets_collect(loader->socket, SET_HELD, out, error);

    code = code != ERROR_NONE ? code : sets_collect(loader->socket, SET_PARENTS, out, error);
    return code != ERROR_NONE ? code : sets_collect(loader->socket, SET_SOURCE_SLOTS, out, error);
}

int loader_send(struct loader *loader, struct mnl_socket *socket, struct buffer batch,
                struct error *error)
{
    int code = transactions_begin(loader->transactions, error);

    if (code == ERROR_NONE) {
        code = transactions_end(loader->transactions,
                                nfnetlink_send_batch(socket, batch.data, batch.size, error));
    }
    buffer_close(&batch);
    return code;
}

static int keep_alive(struct loader *loader, bool has_direct, struct error *error)
{
    return loader_send(loader, loader->socket, sets_make_keep_alive(has_direct), error);
}

static struct buffer make_port_order(void)
{
    enum { N_BITS = 6 };
    const uint64_t tick = port_reuse_get_tick((uint64_t)clock_wall_s());
    uint32_t keys[PORT_BLOCKS * N_BITS];
    size_t n = 0;

    static_assert(PORT_BLOCKS == 1 << N_BITS, "the rules test so many bits");
    for (uint32_t i = 0; i < PORT_BLOCKS; i++) {
        const uint32_t sequence = i * PORT_BLOCK_SEQUENCES;

        for (uint32_t bit = 1; bit < PORT_BLOCKS; bit *= 2) {
            if ((port_reuse_get_block(sequence, tick) & bit) != 0) {
                keys[n++] = htonl(sequence | bit);
            }
        }
    }
    return sets_make_refill((struct set_name){.name = PORT_ORDER_SET}, keys, sizeof *keys, n);
}

/* Asks the kernel for the set, because the rules may still be those of the previous daemon. */
static int renew_port_order(struct loader *loader, struct error *error)
{
    int code = sets_look_up(loader->socket, (struct set_name){.name = PORT_ORDER_SET}, NULL, 0,
                            NULL, NULL, error);

    if (code != ERROR_NONE) {
        return sets_allow_missing(code, error);
    }
    return loader_send(loader, loader->socket, make_port_order(), error);
}

int loader_keep_alive(struct loader *loader, struct error *error)
{
    const int code = keep_alive(loader, sets_have_table(loader->socket, NFPROTO_NETDEV), error);

    return code != ERROR_NONE ? code : renew_port_order(loader, error);
}

int loader_clamp(struct loader *loader, bool clamps, struct error *error)
{
    return loader_send(loader, loader->socket, sets_make_switch(TOO_BIG_CLAMP_SET, clamps), error);
}

static size_t count_pending(const struct load *load)
{
    return elements_count(&load->deleted) + elements_count(&load->added);
}

void loader_keep_former(struct loader *loader, struct mnl_socket *socket,
                        const struct elements *former)
{
    struct error error = ERROR_INIT;

    if (elements_count(former) > 0 &&
        transactions_begin(loader->transactions, &error) == ERROR_NONE &&
        transactions_end(loader->transactions, sets_renew(socket, former, &error)) != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding", "Can't keep the connections of removed backends",
                  LOG_TEXT("error", error.message));
    }
}

/* Sends the pending deletions and additions to the kernel, and clears them. */
static int flush(struct load *load, struct error *error)
{
    struct loader *loader = load->loader;
    int code = ERROR_NONE;

    loader_keep_former(loader, loader->socket, &load->former);
    elements_clear(&load->former);
    if (count_pending(load) > 0) {
        code = loader_send(loader, loader->socket, sets_make_change(&load->deleted, &load->added),
                           error);
    }
    if (code == ERROR_NONE) {
        xbuffer_append(&loader->postponed, load->postponed.data, load->postponed.size);
    }
    elements_clear(&load->deleted);
    elements_clear(&load->added);
    buffer_close(&load->postponed);
    return code;
}

/* True: a large load may add SET's elements later, because clients are served without them. For a
 * new DSR service (IS_NEW_DIRECT) that includes NAT, which only local clients use. */
static bool can_wait(enum set_id set, bool is_new_direct)
{
    switch (set) {
    case SET_SENT_PORTS:
    case SET_SENT_HOSTS:
    case SET_SECOND_TRIES:
    case SET_RESET_PORTS:
    case SET_RESET_HOSTS:
    case SET_USABLE_PORTS:
    case SET_USABLE_HOSTS:
    case SET_DIRECT_RETRIED:
    case SET_DIRECT_SENT_PORTS:
    case SET_DIRECT_SENT_HOSTS:
        return true;
    case SET_FORWARDED:
    case SET_CONNECTIONS:
    case SET_REFUSED:
    case SET_PORTS:
    case SET_INTERVALS:
    case SET_TCP_TARGETS:
    case SET_HOSTS:
    case SET_NODE_SOURCE:
    case SET_DIRECT_CONNECTIONS:
    case SET_DIRECT_REFUSED:
        return is_new_direct;
    default:
        return false;
    }
}

/* Takes the elements that can wait out of ADDED, from the index FIRST on. */
static void postpone(struct load *load, size_t first, struct postponed postponed)
{
    size_t n_kept = first;

    for (size_t i = first; i < elements_count(&load->added); i++) {
        const struct element *element = elements_at(&load->added, i);

        if (!can_wait(element->set, postponed.is_new_direct)) {
            *elements_at(&load->added, n_kept++) = *element;
        }
    }
    if (n_kept < elements_count(&load->added)) {
        xbuffer_append(&load->postponed, &postponed, sizeof postponed);
        load->added.buffer.size = n_kept * sizeof(struct element);
    }
}

static void forget_postponed(struct loader *loader, const struct plan *plan)
{
    struct postponed *all = (void *)loader->postponed.data;

    for (size_t i = 0; i < loader->postponed.size / sizeof *all; i++) {
        if (all[i].plan == plan) {
            all[i].plan = NULL;
        }
    }
}

/* Loads the postponed elements: all if ADDS_ALL, or else one transaction's worth, so that a
 * takeover needn't wait long. An element that the kernel already has keeps its counter. */
static int add_postponed(struct load *load, bool adds_all, struct error *error)
{
    struct buffer *postponed = &load->loader->postponed;
    int code = ERROR_NONE;

    while (code == ERROR_NONE && postponed->size > 0) {
        struct postponed last;

        postponed->size -= sizeof last;
        memcpy(&last, postponed->data + postponed->size, sizeof last);
        service_elements(last.plan, false, &load->new);
        for (size_t i = 0; i < elements_count(&load->new); i++) {
            if (can_wait(elements_at(&load->new, i)->set, last.is_new_direct)) {
                elements_add(&load->added, elements_at(&load->new, i));
            }
        }
        if (postponed->size == 0 || count_pending(load) >= PART_ELEMENTS) {
            code = flush(load, error);
            if (!adds_all) {
                break;
            }
        }
    }
    if (postponed->size == 0) {
        buffer_close(postponed);
    }
    return code;
}

/* Adds to LOAD the elements that differ between the state before CHANGE and PLAN. */
static void add_difference(struct load *load, const struct load_change *change,
                           const struct plan *plan)
{
    size_t n_added = elements_count(&load->added);
    size_t n_deleted = elements_count(&load->deleted);

    if (load->found != NULL) {
        elements_clear(&load->old);
        elements_select(load->found, &change->address, &load->old);
        service_elements(plan, change->is_held, &load->new);
    } else if (plan != NULL && plan == change->old_plan) {
        service_hold_elements(plan, change->was_held, &load->old);
        service_hold_elements(plan, change->is_held, &load->new);
    } else {
        service_elements(change->old_plan, change->was_held, &load->old);
        service_elements(plan, change->is_held, &load->new);
    }
    elements_subtract(&load->old, &load->new, &load->deleted);
    elements_subtract(&load->new, &load->old, &load->added);
    if (is_direct(plan)) {
        direct_add_former(&load->deleted, n_deleted, &load->new, &load->former);
    } else if (change->is_held && diversion_grows(change->old_plan, plan)) {
        elements_add(&load->former,
                     &(struct element){.address = change->address, .set = SET_EXCUSED});
    }
    if (load->postpones) {
        postpone(load, n_added,
                 (struct postponed){plan, is_direct(plan) && elements_count(&load->old) == 0});
    }
}

/* True: the error concerns the whole table, and not the size or the contents of a service. */
static bool concerns_table(int code)
{
    return code == ERROR_NOT_FOUND || code == ERROR_CONFLICT || code == ERROR_FORBIDDEN;
}

/* Marks CHANGE as refused for the reason in ERROR, and deletes the service's old elements. */
static int refuse(struct load *load, struct load_change *change, struct error *error)
{
    if (get_accepted(change) == NULL) {
        return (int)error->code;
    }
    change->refusal = xstrdup(error->message);
    error_clear(error);
    forget_postponed(load->loader, change->old_plan);
    add_difference(load, change, NULL);
    return flush(load, error);
}

/* Loads CHANGES. To find a service that the kernel refuses, this halves the number of services in a
 * transaction after each failure, and doubles it after each success. Failures are quick. */
static int apply(struct load *load, struct load_change *changes, size_t n_changes,
                 struct error *error)
{
    size_t max_services = n_changes;

    load->postpones = n_changes > POSTPONING_CHANGES;
    for (size_t first = 0; first < n_changes;) {
        size_t n = 0;
        int code;

        while (first + n < n_changes && n < max_services && count_pending(load) < PART_ELEMENTS) {
            add_difference(load, &changes[first + n], get_accepted(&changes[first + n]));
            n++;
        }
        code = flush(load, error);
        if (code == ERROR_NONE) {
            first += n;
            max_services = max_services < n_changes ? 2 * max_services : n_changes;
        } else if (concerns_table(code)) {
            return code;
        } else if (n > 1) {
            error_clear(error);
            max_services = n / 2;
        } else if (refuse(load, &changes[first++], error) != ERROR_NONE) {
            return (int)error->code;
        }
    }
    return ERROR_NONE;
}

static void load_close(struct load *load)
{
    elements_close(&load->old);
    elements_close(&load->new);
    elements_close(&load->deleted);
    elements_close(&load->added);
    buffer_close(&load->postponed);
    elements_close(&load->former);
}

void loader_set_entrances(struct loader *loader, const struct entrances *entrances)
{
    if (memcmp(entrances, &loader->entrances, sizeof *entrances) != 0) {
        loader->entrances = *entrances;
        loader->has_direct_rules = false;
    }
}

/* Loads the table for direct return, without the interfaces that have vanished meanwhile. */
static int run_direct_rules(struct loader *loader, bool replaces, struct error *error)
{
    struct entrances present = {0};
    int code;

    for (size_t i = 0; i < loader->entrances.n; i++) {
        const struct entrance *entrance = &loader->entrances.all[i];

        if (if_nametoindex(entrance->name) == (unsigned)entrance->index) {
            present.all[present.n++] = *entrance;
        }
    }
    error_clear(error);
    code = transactions_begin(loader->transactions, error);
    return code != ERROR_NONE
               ? code
               : transactions_end(loader->transactions,
                                  ruleset_load_direct(loader->ruleset, &present, loader->extras,
                                                      replaces, error));
}

/* Loads the rules for direct return if a service needs them. If they don't fit the existing table,
 * a rebuild replaces that table, but a mere change doesn't. If the kernel refuses the rules, only
 * the services with direct return are refused. */
static int prepare_direct(struct loader *loader, struct load_change *changes, size_t n_changes,
                          bool rebuilds, struct error *error)
{
    bool is_needed = loader->n_direct > 0;
    int code;

    for (size_t i = 0; i < n_changes; i++) {
        is_needed |= is_direct(changes[i].new_plan);
    }
    if (!is_needed || loader->has_direct_rules) {
        return ERROR_NONE;
    }
    code = run_direct_rules(loader, false, error);
    code = code != ERROR_IO ? code : run_direct_rules(loader, false, error);
    code = code != ERROR_IO || !rebuilds ? code : run_direct_rules(loader, true, error);
    loader->has_direct_rules = code == ERROR_NONE;
    loader->has_loaded_direct |= code == ERROR_NONE;
    if (code != ERROR_IO || loader->n_direct > 0) {
        return code != ERROR_NONE ? code : keep_alive(loader, true, error);
    }
    error_prefix(error, "Direct return needs the module nft_fwd_netdev: ");
    for (size_t i = 0; i < n_changes; i++) {
        if (is_direct(changes[i].new_plan)) {
            changes[i].refusal = xstrdup(error->message);
        }
    }
    error_clear(error);
    return ERROR_NONE;
}

/* Deletes the table for direct return with its last service, so that its hooks cost nothing.
 * HAS_TABLE: the table existed before CHANGES. */
static int finish_direct(struct loader *loader, const struct load_change *changes, size_t n_changes,
                         bool has_table, struct error *error)
{
    int code;

    for (size_t i = 0; i < n_changes; i++) {
        loader->n_direct += is_direct(get_accepted(&changes[i]));
    }
    if (loader->n_direct > 0 || (!has_table && !loader->has_direct_rules)) {
        return ERROR_NONE;
    }
    loader->has_direct_rules = false;
    code = transactions_begin(loader->transactions, error);
    return code != ERROR_NONE ? code
                              : transactions_end(loader->transactions,
                                                 ruleset_delete_direct(loader->socket, error));
}

/* True: there are CHANGES, and they only hold or release addresses; no plan changes. */
static bool only_holds(const struct load_change *changes, size_t n_changes)
{
    for (size_t i = 0; i < n_changes; i++) {
        if (changes[i].old_plan != changes[i].new_plan) {
            return false;
        }
    }
    return n_changes > 0;
}

int loader_change(struct loader *loader, struct load_change *changes, size_t n_changes,
                  struct error *error)
{
    struct load load = {.loader = loader};
    bool had_direct = loader->n_direct > 0;
    int code =
        only_holds(changes, n_changes) ? ERROR_NONE : add_postponed(&load, n_changes > 0, error);

    code = code != ERROR_NONE ? code : prepare_direct(loader, changes, n_changes, false, error);
    code = code != ERROR_NONE ? code : apply(&load, changes, n_changes, error);
    load_close(&load);
    for (size_t i = 0; code == ERROR_NONE && i < n_changes; i++) {
        loader->n_direct -= is_direct(changes[i].old_plan);
    }
    return code != ERROR_NONE ? code : finish_direct(loader, changes, n_changes, had_direct, error);
}

/* Deletes the kernel's elements of all addresses that aren't in CHANGES. */
static int delete_strays(struct load *load, const struct load_change *changes, size_t n_changes,
                         struct error *error)
{
    struct ip *known = xcalloc(n_changes, sizeof(*known));
    int code = ERROR_NONE;

    for (size_t i = 0; i < n_changes; i++) {
        known[i] = changes[i].address;
    }
    qsort(known, n_changes, sizeof(*known), ip_compare_leading);
    for (size_t i = 0; code == ERROR_NONE && i < elements_count(load->found); i++) {
        const struct element *element = elements_at(load->found, i);

        if (bsearch(&element->address, known, n_changes, sizeof(*known), ip_compare_leading) ==
            NULL) {
            elements_add(&load->deleted, element);
        }
        if (count_pending(load) >= PART_ELEMENTS) {
            code = flush(load, error);
        }
    }
    free(known);
    return code != ERROR_NONE ? code : flush(load, error);
}

static int run_ruleset(struct loader *loader, bool replaces, const struct bridges *bridges,
                       struct ruleset_extras extras, struct error *error)
{
    int code = transactions_begin(loader->transactions, error);

    if (code != ERROR_NONE) {
        return code;
    }
    code = ruleset_load(loader->ruleset, bridges, extras, replaces, error);
    return transactions_end(loader->transactions, code);
}

/* Loads the rules, and declares only the `ct timeout` objects that the table lacks. */
static int run_with_timeouts(struct loader *loader, bool replaces, const struct bridges *bridges,
                             struct error *error)
{
    struct ruleset_extras extras = loader->extras;
    struct buffer existing = {0};
    int code =
        replaces ? ERROR_NONE
                 : sets_list_names(loader->socket, NFPROTO_INET, OBJECT_TIMEOUT, &existing, error);

    if (code == ERROR_NONE) {
        extras.timeout_objects = xalloc_string(&existing);
        code = run_ruleset(loader, replaces, bridges, extras, error);
    }
    if (code == ERROR_IO && existing.size > 0 && !sets_have_table(loader->socket, NFPROTO_INET)) {
        /* Another program has deleted the table. Load again, and declare all timeout objects. */
        error_clear(error);
        code = run_ruleset(loader, replaces, bridges, loader->extras, error);
    }
    buffer_close(&existing);
    return code;
}

/* Loads the rules. If the kernel refuses them, tries again without the flows' idle timeouts. */
static int try_timeouts(struct loader *loader, bool replaces, const struct bridges *bridges,
                        struct error *error)
{
    struct ruleset_extras extras = loader->extras;
    int code = run_with_timeouts(loader, replaces, bridges, error);

    if (code == ERROR_IO) {
        struct error first = *error;

        error_clear(error);
        extras.timeouts = NULL;
        code = run_ruleset(loader, replaces, bridges, extras, error);
        if (code == ERROR_NONE) {
            loader->left_out.timeouts = first;
        }
    }
    return code;
}

/* Loads the rules, and after a failure again without those for bridges, which few hosts need. */
static int try_bridges(struct loader *loader, bool replaces, const struct bridges *bridges,
                       struct error *error)
{
    int code = try_timeouts(loader, replaces, bridges, error);

    if (code == ERROR_IO && bridges->n > 0) {
        struct error first = *error;

        error_clear(error);
        code = try_timeouts(loader, replaces, NULL, error);
        if (code == ERROR_NONE) {
            loader->left_out.bridges = first;
        }
    }
    return code;
}

/* Loads the inet table, without the optional rules that the kernel refuses. */
static int load_inet(struct loader *loader, const struct bridges *bridges, struct error *error)
{
    int code;

    loader->left_out.gaps = ruleset_get_gaps(loader->ruleset);
    error_clear(&loader->left_out.bridges);
    error_clear(&loader->left_out.timeouts);
    code = try_bridges(loader, false, bridges, error);
    if (code == ERROR_IO) {
        /* Replace the table: it may have sets or chains of the same name and another type. */
        error_clear(error);
        code = try_bridges(loader, true, bridges, error);
    }
    return code;
}

/* Floating addresses work without the arp table, so its failure is only noted. */
static void load_arp(struct loader *loader)
{
    struct error *error = &loader->left_out.arp;

    error_clear(error);
    if (loader->extras.has_mute && transactions_begin(loader->transactions, error) == ERROR_NONE) {
        (void)transactions_end(loader->transactions, ruleset_load_arp(loader->ruleset, error));
    }
}

int loader_rebuild(struct loader *loader, const struct bridges *bridges,
                   struct ruleset_extras extras, struct load_change *changes, size_t n_changes,
                   struct error *error)
{
    struct elements found = {0};
    struct load load = {.loader = loader, .found = &found};
    int code;

    loader->extras = extras;
    loader->has_found_table = sets_have_table(loader->socket, NFPROTO_INET);
    transactions_note_rebuild(loader->transactions);
    buffer_close(&loader->postponed);
    loader->n_direct = 0;
    loader->has_direct_rules = false;
    code = load_inet(loader, bridges, error);
    code = code != ERROR_NONE ? code : keep_alive(loader, false, error);
    code = code != ERROR_NONE ? code : renew_port_order(loader, error);
    load_arp(loader);
    loader->extras.own_forwarding = NULL;
    loader->extras.timeouts = NULL;
    code = code != ERROR_NONE ? code : prepare_direct(loader, changes, n_changes, true, error);
    for (enum set_id set = 0; code == ERROR_NONE && !set_is_former(set); set++) {
        code = sets_collect(loader->socket, set, &found, error);
    }
    elements_sort(&found);
    code = code != ERROR_NONE ? code : delete_strays(&load, changes, n_changes, error);
    code = code != ERROR_NONE ? code : apply(&load, changes, n_changes, error);
    if (code == ERROR_NONE) {
        code = finish_direct(loader, changes, n_changes,
                             sets_have_table(loader->socket, NFPROTO_NETDEV), error);
    }
    load_close(&load);
    elements_close(&found);
    return code;
}

const struct left_out_rules *loader_get_left_out(const struct loader *loader)
{
    return &loader->left_out;
}

void loader_log_left_out(const struct loader *loader, bool has_failed)
{
    const struct left_out_rules *left_out = &loader->left_out;

    if (left_out->arp.code != ERROR_NONE && !has_failed) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Can't load the rules for ARP; floating addresses are renewed twice a second",
                  LOG_TEXT("error", left_out->arp.message));
    }
    if (left_out->bridges.code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Can't load the rules for bridges; clients fail if br_netfilter is on",
                  LOG_TEXT("error", left_out->bridges.message));
    }
    if (left_out->timeouts.code != ERROR_NONE) {
        log_event(LOG_LEVEL_WARNING, "forwarding",
                  "Can't set the timeouts of flows; `lbtrafficd --check` says what is lost",
                  LOG_TEXT("error", left_out->timeouts.message));
    }
}

bool loader_has_found_table(const struct loader *loader)
{
    return loader->has_found_table;
}

bool loader_has_postponed(const struct loader *loader)
{
    return loader->postponed.size > 0;
}

bool loader_take_direct_load(struct loader *loader)
{
    bool has_loaded = loader->has_loaded_direct;

    loader->has_loaded_direct = false;
    return has_loaded;
}

struct transactions *loader_get_transactions(const struct loader *loader)
{
    return loader->transactions;
}
