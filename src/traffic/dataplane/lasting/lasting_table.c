#include "traffic/dataplane/lasting/lasting_table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define N_SLOTS (LASTING_TABLE_DELAY_MAX_S + 1)

void lasting_table_init(struct lasting_table *table, const uint64_t seeds[2], uint32_t now_s)
{
    *table = (struct lasting_table){.next_s = now_s};
    flow_table_init(&table->flows, seeds[0]);
    change_log_init(&table->log, seeds[1]);
    table->horizon = table->log.last;
    queue_init(&table->ended);
    for (size_t i = 0; i < N_SLOTS; i++) {
        queue_init(&table->schedule[i]);
    }
}

void lasting_table_close(struct lasting_table *table)
{
    QUEUE_FOR_EACH_SAFE(struct lasting, lasting, &table->ended, in_schedule) {
        free(lasting);
    }
    flow_table_clear(&table->flows);
    change_log_clear(&table->log);
    usage_counts_close(&table->tenants);
}

struct lasting *lasting_table_find(const struct lasting_table *table, const struct flow_key *key)
{
    return (struct lasting *)flow_table_find(&table->flows, key);
}

/* Makes every cursor invalid. */
static void forget_changes(struct lasting_table *table)
{
    table->horizon = table->log.last + 1;
    change_log_skip(&table->log);
}

static bool has_room(const struct lasting_table *table, struct lasting_facts facts)
{
    return (!facts.is_brief || table->n_brief < LASTING_TABLE_BRIEF_MAX) &&
           (facts.tenant == 0 ||
            usage_counts_get(&table->tenants, facts.tenant) <
                usage_counts_bound(FLOW_TABLE_MAX, table->flows.entries.n_entries));
}

/* NULL: the table is full, or out of memory. */
static struct lasting *add(struct lasting_table *table, const struct flow_record *record,
                           uint64_t tenant)
{
    struct lasting *lasting =
        (struct lasting *)flow_table_add(&table->flows, record, sizeof *lasting);

    if (lasting != NULL) {
        queue_init(&lasting->in_schedule);
        lasting->tenant = tenant;
    }
    if (lasting != NULL && tenant != 0) {
        usage_counts_add(&table->tenants, tenant, 1);
    }
    return lasting;
}

int lasting_table_put(struct lasting_table *table, const struct flow_record *record,
                      struct lasting_facts facts, struct lasting **ret_lasting, struct error *error)
{
    struct lasting *lasting = lasting_table_find(table, &record->key);

    if (lasting == NULL && !has_room(table, facts)) {
        *ret_lasting = NULL;
        return ERROR_NONE;
    }
    if (!change_log_reserve(&table->log)) {
        lasting = NULL;
    } else if (lasting == NULL) {
        lasting = add(table, record, facts.tenant);
    }
    if (lasting == NULL) {
        return error_set(error, ERROR_TOO_LARGE, "There is no room for more than %zu flows",
                         table->flows.entries.n_entries);
    }
    if (facts.is_published && (!change_log_has(&lasting->in_log) ||
                               memcmp(&lasting->entry.record, record, sizeof *record) != 0)) {
        change_log_push(&table->log, &lasting->in_log);
    }
    table->n_brief = table->n_brief - lasting->is_brief + facts.is_brief;
    lasting->is_brief = facts.is_brief;
    lasting->entry.record = *record;
    *ret_lasting = lasting;
    return ERROR_NONE;
}

static void forget_oldest_end(struct lasting_table *table)
{
    struct lasting *oldest = queue_object(queue_pop(&table->ended), struct lasting, in_schedule);

    table->horizon = MAX(table->horizon, change_log_get_position(&table->log, &oldest->in_log));
    change_log_remove(&table->log, &oldest->in_log);
    table->n_ended--;
    free(oldest);
}

void lasting_table_end(struct lasting_table *table, struct lasting *lasting, uint32_t now_s)
{
    flow_table_remove(&table->flows, &lasting->entry);
    queue_remove(&lasting->in_schedule);
    table->n_brief -= lasting->is_brief;
    if (lasting->tenant != 0) {
        usage_counts_remove_one(&table->tenants, lasting->tenant);
    }
    if (change_log_has(&lasting->in_log) && !change_log_reserve(&table->log)) {
        change_log_remove(&table->log, &lasting->in_log);
        forget_changes(table);
    }
    if (!change_log_has(&lasting->in_log)) {
        free(lasting);
        return;
    }
    lasting->entry.record.has_ended = true;
    lasting->ended_s = now_s;
    change_log_push(&table->log, &lasting->in_log);
    queue_push(&table->ended, &lasting->in_schedule);
    if (++table->n_ended > LASTING_TABLE_ENDED_MAX) {
        forget_oldest_end(table);
    }
}

void lasting_table_expire(struct lasting_table *table, uint32_t now_s)
{
    while (table->n_ended > 0 &&
           now_s - queue_object(table->ended.next, struct lasting, in_schedule)->ended_s >
               LASTING_TABLE_ENDED_S) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a freed entry has left the queue. */
        forget_oldest_end(table);
    }
}

/* A flow that finds no memory here is published at its next lookup. */
void lasting_table_set_published(struct lasting_table *table, const struct ip *address,
                                 bool is_published)
{
    const struct flow_group *group = flow_table_find_group(&table->flows, address);

    if (group == NULL) {
        return;
    }
    QUEUE_FOR_EACH(struct lasting, lasting, &group->flows, entry.in_group) {
        change_log_remove(&table->log, &lasting->in_log);
        if (is_published && change_log_reserve(&table->log)) {
            change_log_push(&table->log, &lasting->in_log);
        }
    }
    forget_changes(table);
}

void lasting_table_schedule(struct lasting_table *table, struct lasting *lasting, uint32_t now_s,
                            uint32_t delay_s)
{
    /* While lookups are behind, a later second would share its slot with one that is due. */
    const uint64_t due_s = MIN((uint64_t)MAX(now_s, table->next_s) + delay_s,
                               (uint64_t)table->next_s + LASTING_TABLE_DELAY_MAX_S);

    queue_remove(&lasting->in_schedule);
    queue_push(&table->schedule[due_s % N_SLOTS], &lasting->in_schedule);
}

struct lasting *lasting_table_take_due(struct lasting_table *table, uint32_t now_s)
{
    while (queue_empty(&table->schedule[table->next_s % N_SLOTS]) && table->next_s < now_s) {
        table->next_s++;
    }
    return queue_pop_object(&table->schedule[table->next_s % N_SLOTS],
                            offsetof(struct lasting, in_schedule));
}

bool lasting_table_check_cursor(const struct lasting_table *table, struct lasting_cursor *cursor)
{
    const int64_t latest = MAX(cursor->position, cursor->since);

    if (latest >= table->horizon && latest <= table->log.last) {
        return false;
    }
    *cursor = (struct lasting_cursor){.since = table->log.last};
    return true;
}

bool lasting_table_read(struct lasting_table *table, struct lasting_cursor *cursor,
                        bool (*takes)(void *data, const struct flow_record *record), void *data)
{
    size_t index = change_log_seek(&table->log, cursor->position);
    struct change_link *link;

    while ((link = change_log_next(&table->log, &index)) != NULL) {
        struct lasting *lasting = change_log_object(link, struct lasting, in_log);
        const struct flow_record *record = &lasting->entry.record;
        const int64_t position = change_log_get_position(&table->log, link);

        if ((!record->has_ended || position > cursor->since) && !takes(data, record)) {
            return true;
        }
        lasting->is_shared = true;
        cursor->position = position;
    }
    cursor->position = table->log.last;
    return false;
}
