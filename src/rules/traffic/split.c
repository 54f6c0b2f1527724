#include "rules/traffic/split.h"

#include <string.h>

static const char *const verdict_names[] = {
    [SPLIT_NONE] = "none", [SPLIT_ASK] = "ask", [SPLIT_TIED] = "tied", [SPLIT_CUT_OFF] = "cut_off"};

static bool hears(const struct lease_link *link, const struct lease_link *other)
{
    for (size_t i = 0; i < link->n_heard; i++) {
        if (strcmp(link->heard[i], other->mac) == 0) {
            return true;
        }
    }
    return false;
}

/* Each side needs its own time to notice a change, so both must agree. */
static bool are_apart(const struct lease_link *a, const struct lease_link *b)
{
    return a != b && !hears(a, b) && !hears(b, a);
}

/* Neighbours that answer only one side say where the clients are. Those that answer both may be a
 * guest on a node's own bridge, so then the side with more daemons wins. */
static bool is_better(const struct lease_link *a, const struct lease_link *b)
{
    if (a->neighbours == NEIGHBOURS_SILENT && b->neighbours == NEIGHBOURS_ANSWERING) {
        return false;
    }
    if (a->neighbours == NEIGHBOURS_ANSWERING && b->neighbours == NEIGHBOURS_SILENT) {
        return true;
    }
    if (a->n_heard != b->n_heard) {
        return a->n_heard > b->n_heard;
    }
    return a->neighbours == NEIGHBOURS_ANSWERING && b->neighbours == NEIGHBOURS_NONE;
}

/* NULL: the member has no fresh word on a link with that NAME. */
static const struct lease_link *link_of(const struct lease_slot *slot, const char *name,
                                        uint64_t now_us)
{
    if (slot->lease == NULL || slot->lease->body.phase > LEASE_SERVING ||
        now_us >= slot->renewed_us + LEASE_FRESH_MS * UINT64_C(1000)) {
        return NULL;
    }
    return lease_find_link(slot->lease, name);
}

/* is_better() can go in a circle. All members are compared with the same one, so that one is left. */
enum split_status split_judge(const struct lease_table *table, const struct lease_link *link,
                              uint64_t now_us)
{
    const struct lease_link *best = NULL;
    bool is_apart = false;
    bool is_tied = false;

    for (size_t i = 0; i < table->n_slots; i++) {
        const struct lease_link *other = link_of(&table->slots[i], link->name, now_us);
        bool has_asked = other != NULL && other->neighbours != NEIGHBOURS_UNASKED;

        if (has_asked && (best == NULL || is_better(other, best))) {
            best = other;
        }
        if (other != NULL && are_apart(link, other)) {
            is_apart = true;
            is_tied |= has_asked && !is_better(link, other);
        }
    }
    if (!is_apart) {
        return SPLIT_NONE;
    }
    if (link->neighbours == NEIGHBOURS_UNASKED || best == NULL) {
        return SPLIT_ASK;
    }
    if (are_apart(link, best) && is_better(best, link)) {
        return SPLIT_CUT_OFF;
    }
    return is_tied ? SPLIT_TIED : SPLIT_ASK;
}

const char *split_find_hint(const struct lease_table *table, const struct lease_link *link,
                            uint64_t now_us)
{
    for (size_t i = 0; i < table->n_slots; i++) {
        const struct lease_slot *slot = &table->slots[(now_us / 1000 + i) % table->n_slots];
        const struct lease_link *other = link_of(slot, link->name, now_us);

        if (other != NULL && other->hint[0] != '\0' && are_apart(link, other)) {
            return other->hint;
        }
    }
    return "";
}

const char *split_status_name(enum split_status verdict)
{
    return verdict_names[verdict];
}

enum split_status split_status_parse(const char *name)
{
    for (size_t i = 0; name != NULL && i < sizeof verdict_names / sizeof *verdict_names; i++) {
        if (strcmp(name, verdict_names[i]) == 0) {
            return (enum split_status)i;
        }
    }
    return SPLIT_NONE;
}
