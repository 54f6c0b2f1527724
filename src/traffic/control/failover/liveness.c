#include "traffic/control/failover/liveness.h"

#include "base/xalloc.h"
#include "rules/traffic/failover.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define ITEMS_MAX 64 /* The most entries in a lease's "heard", and in its "stand_ins". */

void liveness_close(struct liveness *liveness)
{
    while (liveness->groups != NULL) {
        struct liveness_group *group = liveness->groups;

        liveness->groups = group->next;
        free(group);
    }
}

uint64_t liveness_id_of(const struct frame *frame)
{
    uint64_t id = UINT64_MAX;

    for (size_t i = 0; i < MAC_SIZE; i++) {
        id = id << 8 | frame->sender.bytes[i];
    }
    return frame->speaker.member_id != 0 ? frame->speaker.member_id : id;
}

static void uncount(const struct liveness_address *entry)
{
    entry->group->n_addresses--;
    entry->group->n_quick -= entry->facts.is_quick;
    entry->group->n_taken -= entry->facts.is_taken;
    entry->group->n_served -= entry->facts.is_served;
}

void liveness_remove(struct liveness *liveness, struct liveness_address *entry)
{
    if (entry->group != NULL) {
        uncount(entry);
        queue_remove(&entry->in_group);
        entry->group = NULL;
        liveness->has_changed = true;
    }
}

static bool has_key(const struct liveness_group *group, const struct liveness_key *key)
{
    return group->key.holder_id == key->holder_id && group->key.member_id == key->member_id &&
           group->key.interface == key->interface && group->key.is_stranded == key->is_stranded &&
           group->key.is_unlinked == key->is_unlinked && group->key.is_notify == key->is_notify;
}

static enum liveness_kind get_kind(const struct liveness_facts *facts)
{
    return facts->is_floating ? LIVENESS_FLOATING : LIVENESS_BALANCERS;
}

static bool fits(const struct liveness_group *group, const struct liveness_facts *facts)
{
    return has_key(group, &facts->key) &&
           (group->kind == LIVENESS_ANY || group->kind == get_kind(facts));
}

static struct liveness_group *find_or_add(struct liveness *liveness,
                                          const struct liveness_facts *facts)
{
    struct liveness_group *group;
    bool is_divided = false;

    for (group = liveness->groups; group != NULL; group = group->next) {
        if (fits(group, facts)) {
            return group;
        }
        is_divided |= has_key(group, &facts->key);
    }
    group = xcalloc(1, sizeof *group);
    group->key = facts->key;
    group->kind = is_divided ? get_kind(facts) : LIVENESS_ANY;
    queue_init(&group->addresses);
    group->next = liveness->groups;
    liveness->groups = group;
    return group;
}

static void count(struct liveness_address *entry, struct liveness_group *group)
{
    entry->group = group;
    group->n_addresses++;
    group->n_quick += entry->facts.is_quick;
    group->n_taken += entry->facts.is_taken;
    group->n_served += entry->facts.is_served;
}

/* A new address goes to the end of its group, so the pings stay with the holder's oldest one. */
void liveness_set(struct liveness *liveness, struct liveness_address *entry,
                  const struct liveness_facts *facts, bool has_spoken)
{
    struct liveness_group *group = entry->group;

    if (group != NULL && fits(group, facts) && !has_spoken) {
        uncount(entry);
    } else {
        liveness_remove(liveness, entry);
        group = find_or_add(liveness, facts);
        queue_push(has_spoken ? group->addresses.next : &group->addresses, &entry->in_group);
        group->restarts |= has_spoken;
    }
    entry->facts = *facts;
    count(entry, group);
    liveness->has_changed = true;
}

static struct liveness_address *get_entry(const struct queue *link)
{
    return queue_object(link, struct liveness_address, in_group);
}

/* An unanswered ping for a refused address would make this node ask for the others again and again. */
void liveness_ping_next(struct liveness *liveness, struct liveness_address *entry)
{
    struct liveness_group *group = entry->group;
    struct liveness_address *first = entry;

    if (group == NULL || get_entry(group->addresses.next) != entry) {
        return;
    }
    do {
        queue_remove(&first->in_group);
        queue_push(&group->addresses, &first->in_group);
        first = get_entry(group->addresses.next);
    } while (first != entry && first->facts.is_refused);
    group->is_next = first != entry;
    liveness->has_changed |= group->is_next;
}

static void move(struct liveness *liveness, struct liveness_address *entry,
                 struct liveness_group *to)
{
    liveness_remove(liveness, entry);
    queue_push(&to->addresses, &entry->in_group);
    count(entry, to);
}

static void divide(struct liveness *liveness, struct liveness_group *group)
{
    group->kind = get_kind(&get_entry(group->addresses.next)->facts);
    QUEUE_FOR_EACH_SAFE(struct liveness_address, entry, &group->addresses, in_group) {
        if (!fits(group, &entry->facts)) {
            move(liveness, entry, find_or_add(liveness, &entry->facts));
        }
    }
}

static void unite(struct liveness *liveness, struct liveness_group *group)
{
    group->kind = LIVENESS_ANY;
    for (struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        while (i != group && has_key(i, &group->key) && i->n_addresses > 0) {
            move(liveness, get_entry(i->addresses.next), group);
        }
    }
}

/* GROUP keeps its pinged address, because the echo replies so far count only for that address. */
void liveness_regroup(struct liveness *liveness, struct liveness_group *group,
                      const struct silence *silence)
{
    if (!silence->is_private || silence->daemon_ms > 0 || group->n_addresses == 0) {
        return;
    }
    if (silence->speaker.revision == 0 && group->kind == LIVENESS_ANY) {
        divide(liveness, group);
    } else if (silence->speaker.revision != 0 && group->kind != LIVENESS_ANY) {
        unite(liveness, group);
    }
}

static void observe(struct liveness_group *group, struct link *link)
{
    const struct liveness_facts *facts = &get_entry(group->addresses.next)->facts;
    const struct route *first = &facts->route;
    const struct ping_order order = {.member_id = group->key.member_id,
                                     .address = first->subnet.address,
                                     .parent = first->parent,
                                     .is_quick = group->n_quick > 0,
                                     .is_taken = group->n_taken > 0,
                                     .restarts = group->restarts,
                                     .is_next = group->is_next,
                                     .is_floating = facts->is_floating};

    group->is_next = false;
    if (memcmp(first, &group->observed, sizeof *first) == 0 && order.is_quick == group->is_quick &&
        order.is_taken == group->is_taken && order.is_floating == group->is_floating &&
        !order.restarts) {
        return;
    }
    group->observed = *first;
    group->is_quick = order.is_quick;
    group->is_taken = order.is_taken;
    group->is_floating = order.is_floating;
    group->restarts = false;
    link_observe(link, &group->pinged, &order);
}

void liveness_settle(struct liveness *liveness, struct link *link)
{
    struct liveness_group **at = &liveness->groups;

    while (liveness->has_changed && *at != NULL) {
        struct liveness_group *group = *at;

        if (group->n_addresses == 0) {
            pings_remove(group->pinged);
            *at = group->next;
            free(group);
        } else {
            if (!group->key.is_unlinked) {
                observe(group, link);
            }
            at = &group->next;
        }
    }
    liveness->has_changed = false;
}

/* True: a machine other than the stored holder has the addresses of GROUP, and answers. */
static bool hears_successor(const struct liveness_group *group, const struct link *link,
                            bool *ret_is_failing)
{
    struct silence silence;

    if (group->key.member_id == group->key.holder_id ||
        !link_get_silence(link, group->pinged, &silence) ||
        silence.daemon_ms >= FAILOVER_SILENT_MS) {
        return false;
    }
    *ret_is_failing = silence.is_private && silence.speaker.is_failing;
    return true;
}

size_t liveness_count_served(const struct liveness *liveness)
{
    size_t n = 0;

    for (const struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        n += i->n_served;
    }
    return n;
}

size_t liveness_count_yielded(const struct liveness *liveness, const struct link *link)
{
    size_t n = 0;

    for (const struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        bool is_failing;

        if (!liveness_is_member(i->key.member_id) && hears_successor(i, link, &is_failing) &&
            !is_failing) {
            n += i->n_addresses;
        }
    }
    return n;
}

struct heard {
    uint64_t member_id;
    struct silence silence;
};

/* Fills ALL with each pinged holder and its shortest silence on any link. Returns their number. */
static size_t gather_heard(const struct liveness *liveness, const struct link *link,
                           struct heard all[ITEMS_MAX])
{
    size_t n = 0;

    for (const struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        struct silence silence;
        size_t at = 0;

        if (i->key.member_id != i->key.holder_id || i->key.is_stranded ||
            !link_get_silence(link, i->pinged, &silence)) {
            continue;
        }
        while (at < n && all[at].member_id != i->key.member_id) {
            at++;
        }
        if (at == n ? n < ITEMS_MAX : silence.daemon_ms < all[at].silence.daemon_ms) {
            all[at] = (struct heard){i->key.member_id, silence};
            n += at == n;
        }
    }
    return n;
}

/* Writes SILENT_MS under KEY, and lowers *LEFT_MS to the time until the holder counts as lost. */
static void write_silence(struct json_writer *w, const char *key, uint64_t silent_ms,
                          unsigned extra_failover_ms, uint64_t *left_ms)
{
    uint64_t limit_ms = FAILOVER_SILENT_MS + extra_failover_ms;

    json_write_integer_member(w, key, (int64_t)silent_ms);
    if (silent_ms < limit_ms) {
        *left_ms = MIN(*left_ms, limit_ms - silent_ms);
    }
}

static uint64_t write_heard(const struct liveness *liveness, const struct link *link,
                            struct json_writer *w)
{
    struct heard all[ITEMS_MAX];
    size_t n = gather_heard(liveness, link, all);
    uint64_t left_ms = FAILOVER_SILENT_MS;

    json_write_array_begin(w);
    for (size_t i = 0; i < n; i++) {
        const struct silence *silence = &all[i].silence;

        json_write_object_begin(w);
        json_write_integer_member(w, "member_id", (int64_t)all[i].member_id);
        write_silence(w, "silent_ms", silence->daemon_ms, liveness->extra_failover_ms, &left_ms);
        if (silence->asks_kernel) {
            write_silence(w, "kernel_silent_ms", silence->kernel_ms, liveness->extra_failover_ms,
                          &left_ms);
        }
        /* A daemon without records checks no backend, so don't report it as "failing": false. */
        if (silence->is_private &&
            (silence->speaker.revision != 0 || silence->speaker.is_failing)) {
            json_write_integer_member(w, "failing", silence->speaker.is_failing);
        }
        if (silence->is_private && silence->speaker.is_stopping) {
            json_write_bool_member(w, "stopping", true);
        }
        json_write_object_end(w);
    }
    json_write_array_end(w);
    return left_ms;
}

struct stand_ins {
    struct lease_stand_in all[ITEMS_MAX];
    size_t n;
};

static void add_stand_in(struct stand_ins *list, uint64_t holder_id, uint64_t member_id,
                         size_t n_addresses, bool is_failing)
{
    size_t at = 0;

    while (at < list->n && (list->all[at].holder_id != (int64_t)holder_id ||
                            list->all[at].member_id != (int64_t)member_id)) {
        at++;
    }
    if (at < ITEMS_MAX) {
        list->n += at == list->n;
        list->all[at].holder_id = (int64_t)holder_id;
        list->all[at].member_id = (int64_t)member_id;
        list->all[at].addresses += (int64_t)n_addresses;
        list->all[at].failing |= is_failing;
    }
}

static void write_stand_ins(const struct liveness *liveness, const struct link *link,
                            uint64_t own_id, struct json_writer *w)
{
    struct stand_ins list = {.n = 0};

    for (const struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        bool is_failing;

        if (i->n_taken > 0) {
            add_stand_in(&list, i->key.holder_id, own_id, i->n_served, false);
        } else if (liveness_is_member(i->key.member_id) && hears_successor(i, link, &is_failing)) {
            add_stand_in(&list, i->key.holder_id, i->key.member_id, i->n_addresses, is_failing);
        }
    }
    json_write_array_begin(w);
    for (size_t i = 0; i < list.n; i++) {
        json_write_object_begin(w);
        json_write_integer_member(w, "holder_id", list.all[i].holder_id);
        json_write_integer_member(w, "member_id", list.all[i].member_id);
        json_write_integer_member(w, "addresses", list.all[i].addresses);
        json_write_bool_member(w, "failing", list.all[i].failing);
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

uint64_t liveness_write(const struct liveness *liveness, const struct link *link, uint64_t own_id,
                        struct json_writer *w)
{
    uint64_t left_ms;

    json_write_key(w, "heard");
    left_ms = write_heard(liveness, link, w);
    for (const struct liveness_group *i = liveness->groups; i != NULL; i = i->next) {
        if (i->key.is_unlinked) {
            json_write_bool_member(w, "has_unlinked_holder", true);
            break;
        }
    }
    json_write_key(w, "stand_ins");
    write_stand_ins(liveness, link, own_id, w);
    return left_ms;
}
