#include "traffic/control/copies/peer_copies.h"

#include "base/clock.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define MS UINT64_C(1000)

/* The pause between two questions while an answer is awaited, and the same after a failure. */
#define AWAITING_PERIOD_MS 10
#define RETRY_PERIOD_MS    100

struct copy {
    struct flow_entry entry;
    uint32_t generation;
};

void peer_list_init(struct peer_list *list, uint64_t seed)
{
    *list = (struct peer_list){.seed = seed};
    queue_init(&list->all);
}

void peer_list_close(struct peer_list *list)
{
    QUEUE_FOR_EACH_SAFE(struct peer_copies, peer, &list->all, link) {
        flow_table_clear(&peer->flows);
        buffer_close(&peer->vanished);
        free(peer);
    }
}

struct peer_copies *peer_list_get(struct peer_list *list, uint64_t id)
{
    struct peer_copies *added;

    QUEUE_FOR_EACH(struct peer_copies, peer, &list->all, link) {
        if (peer->member_id == id) {
            return peer;
        }
    }
    if (list->n == PEER_LIST_MAX) {
        return NULL;
    }
    added = xmalloc(sizeof *added);
    *added = (struct peer_copies){.member_id = id, .settled_revision = EXCHANGE_UNSETTLED};
    flow_table_init(&added->flows, list->seed);
    queue_push(list->all.next, &added->link);
    list->n++;
    return added;
}

void peer_list_note_heard(struct peer_list *list, struct peer_copies *peer)
{
    queue_remove(&peer->link);
    queue_push(&list->all, &peer->link);
}

void peer_copies_add_address(struct peer_copies *peer, uint64_t now_us)
{
    if (peer->n_addresses++ == 0) {
        peer->expected_us = now_us;
        peer->fresh_us = 0;
    }
}

void peer_copies_remove_address(struct peer_copies *peer)
{
    assert(peer->n_addresses > 0);
    peer->n_addresses--;
}

void peer_copies_hurry(struct peer_copies *peer, bool has_news)
{
    peer->is_hurried = true;
    peer->has_news |= has_news;
}

void peer_copies_await(struct peer_copies *peer, struct awaited_answer awaited)
{
    peer->awaited = (struct awaited_answer){MAX(awaited.revision, peer->awaited.revision),
                                            MAX(awaited.asked_us, peer->awaited.asked_us),
                                            MAX(awaited.until_us, peer->awaited.until_us)};
}

uint64_t peer_copies_get_due_us(const struct peer_copies *peer, uint64_t now_us)
{
    if (peer->is_hurried) {
        return 0;
    }
    if (peer_copies_are_awaited(peer, now_us)) {
        return peer->sent_us + (peer->has_failed ? RETRY_PERIOD_MS : AWAITING_PERIOD_MS) * MS;
    }
    if (peer->n_addresses + peer->flows.entries.n_entries > 0) {
        return peer->sent_us + PEER_COPIES_PERIOD_MS * MS;
    }
    return CLOCK_NEVER_US;
}

struct exchange_question peer_copies_ask(struct peer_copies *peer, uint64_t own_id, uint64_t now_us)
{
    const struct exchange_question question = {own_id, peer->cursor, peer->has_news};

    peer->is_hurried = false;
    peer->has_news = false;
    peer->sent_us = now_us;
    return question;
}

static void remove_copy(struct peer_copies *peer, struct flow_entry *entry)
{
    flow_table_remove(&peer->flows, entry);
    free(entry);
}

/* Drops the flows that the member hasn't sent again. Its daemon may have restarted, or this node
 * may have missed their ends. */
static void drop_old_generation(struct peer_copies *peer)
{
    HASH_TABLE_FOR_EACH_SAFE(struct copy, copy, &peer->flows.entries, entry.in_table) {
        if (copy->generation != peer->generation) {
            buffer_append(&peer->vanished, &copy->entry.record, sizeof copy->entry.record);
            remove_copy(peer, &copy->entry);
        }
    }
    peer->has_old_generation = false;
}

/* False: there is no room for RECORD. */
static bool apply(struct peer_copies *peer, const struct flow_record *record)
{
    struct flow_entry *entry = flow_table_find(&peer->flows, &record->key);

    if (record->has_ended) {
        if (entry != NULL) {
            remove_copy(peer, entry);
        }
        return true;
    }
    entry = entry != NULL ? entry : flow_table_add(&peer->flows, record, sizeof(struct copy));
    if (entry != NULL) {
        entry->record = *record;
        ((struct copy *)entry)->generation = peer->generation;
    }
    return entry != NULL;
}

/* Takes the STATE of an answer that leaves no changes. Until the member has read its kernel's
 * flows, the older copies are all that this node has. */
static void take_state(struct peer_copies *peer, struct exchange_state state)
{
    if (state.lag_ms != UINT64_MAX) {
        peer->fresh_us = peer->sent_us - MIN(state.lag_ms * MS, peer->sent_us - 1);
        if (peer->has_old_generation) {
            drop_old_generation(peer);
        }
    }
    peer->settled_revision = state.settled_revision;
    if (state.settled_revision >= peer->awaited.revision &&
        peer->sent_us >= peer->awaited.asked_us) {
        peer->awaited = (struct awaited_answer){0};
    }
}

int peer_copies_take(struct peer_copies *peer, const struct exchange_answer *answer,
                     uint64_t now_us, struct error *error)
{
    const struct flow_record *records = (const void *)answer->records.data;

    if (answer->is_first) {
        peer->generation++;
        peer->has_old_generation = true;
    } else if (peer->cursor.position == 0) {
        peer->is_hurried = true; /* The question was older than peer_copies_drop(). */
        return ERROR_NONE;
    }
    for (size_t i = 0; i < answer->records.size / sizeof *records; i++) {
        if (!apply(peer, &records[i])) {
            flow_table_clear(&peer->flows);
            peer->cursor = (struct lasting_cursor){0};
            return error_no_memory(error);
        }
    }
    peer->answered_us = now_us;
    peer->has_failed = false;
    peer->cursor = answer->cursor;
    peer->is_hurried |= answer->has_more;
    if (!answer->has_more) {
        take_state(peer, answer->state);
    }
    return ERROR_NONE;
}

void peer_copies_note_failure(struct peer_copies *peer)
{
    peer->has_failed = true;
}

void peer_copies_drop(struct peer_copies *peer, struct flow_group *group)
{
    struct queue dropped;

    /* The group is freed with its last flow, so the loop needs a queue of its own. */
    queue_init(&dropped);
    queue_move(&dropped, &group->flows);
    QUEUE_FOR_EACH_SAFE(struct flow_entry, entry, &dropped, in_group) {
        remove_copy(peer, entry);
    }
    peer->cursor = (struct lasting_cursor){0};
}

uint64_t peer_copies_get_lag_ms(const struct peer_copies *peer, uint64_t now_us)
{
    return peer->n_addresses > 0 ? (now_us - MAX(peer->fresh_us, peer->expected_us)) / MS : 0;
}

bool peer_copies_are_missing(const struct peer_copies *peer)
{
    return peer->n_addresses > 0 && peer->fresh_us == 0;
}
