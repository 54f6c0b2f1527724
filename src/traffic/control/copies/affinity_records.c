#include "traffic/control/copies/affinity_records.h"

#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/nat/affinity_rules.h"
#include "traffic/model/balance/affinity_groups.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define MISSES_MAX 2

/* The key has the group in place of the port. The first four bytes of the client are those of the
 * kernel's key, those of the target are its id, and those of the source are the expiry. */

static void put_number(uint8_t *out, uint32_t number)
{
    number = htonl(number);
    memcpy(out, &number, sizeof number);
}

static uint32_t get_number(const uint8_t *bytes)
{
    uint32_t number;

    memcpy(&number, bytes, sizeof number);
    return ntohl(number);
}

static int64_t get_expiry_s(const struct flow_record *record)
{
    return get_number(record->source);
}

struct flow_record affinity_record_of(const struct ip *address, const struct affinity_entry *entry,
                                      uint64_t now_ms)
{
    struct flow_record record = {
        .key = {.family = (uint8_t)address->family,
                .protocol = FLOW_AFFINITY,
                .port = (uint16_t)(entry->key.group >> AFFINITY_GROUP_SHIFT)}};

    memcpy(record.key.address, address->bytes, sizeof record.key.address);
    memcpy(record.key.client, &entry->key.client, sizeof entry->key.client);
    put_number(record.target, entry->target);
    put_number(record.source, (uint32_t)((now_ms + entry->left_ms + 999) / 1000));
    return record;
}

struct affinity_entry affinity_record_read(const struct flow_record *record, uint64_t now_ms)
{
    const struct ip address = flow_from_key(&record->key).address;
    const int64_t left_ms = get_expiry_s(record) * 1000 - (int64_t)now_ms;
    struct affinity_entry entry = {
        .family = address.family,
        .key = {.group = (uint32_t)record->key.port << AFFINITY_GROUP_SHIFT,
                .address = direct_key_address(&address)},
        .target = get_number(record->target),
        .left_ms = (uint32_t)MIN(MAX(left_ms, 0), UINT32_MAX)};

    memcpy(&entry.key.client, record->key.client, sizeof entry.key.client);
    return entry;
}

void affinity_records_convert(struct buffer *records, uint64_t peer_ms, uint64_t own_ms)
{
    struct flow_record *all = (void *)records->data;

    for (size_t i = 0; i < records->size / sizeof *all; i++) {
        if (flow_key_is_affinity(&all[i].key)) {
            const int64_t left_ms = get_expiry_s(&all[i]) * 1000 - (int64_t)peer_ms;
            const int64_t expiry_s = left_ms <= 0 ? 0 : ((int64_t)own_ms + left_ms + 500) / 1000;

            put_number(all[i].source, (uint32_t)MIN(expiry_s, UINT32_MAX));
        }
    }
}

void affinity_records_put(struct lasting_table *table, const struct flow_record *record,
                          const struct service *service)
{
    const struct lasting_facts facts = {.tenant = service->tenant, .is_published = true};
    /* The rounding alone may move an expiry by a second. */
    const int64_t small_s = MAX(affinity_rules_timeout_s(service) / AFFINITY_RECORDS_PRECISION, 1);
    struct lasting *lasting = lasting_table_find(table, &record->key);
    struct error error;

    if (lasting != NULL && get_number(lasting->entry.record.target) == get_number(record->target) &&
        llabs(get_expiry_s(record) - get_expiry_s(&lasting->entry.record)) <= small_s) {
        lasting->n_misses = 0;
        return;
    }
    /* A full table shows in the lag of the flows. The next reading tries again. */
    if (lasting_table_put(table, record, facts, &lasting, &error) == ERROR_NONE &&
        lasting != NULL) {
        lasting->n_misses = 0;
    }
}

size_t affinity_records_end_missed(struct lasting_table *table, const struct ip *address,
                                   uint64_t now_ms)
{
    const struct flow_group *group = flow_table_find_group(&table->flows, address);
    struct queue *link = group == NULL ? NULL : group->flows.next;
    size_t n_left = 0;

    /* The group is freed with its last flow. */
    for (size_t n = group == NULL ? 0 : group->n_flows; n > 0; n--) {
        struct lasting *lasting = queue_object(link, struct lasting, entry.in_group);

        link = link->next;
        if (!flow_key_is_affinity(&lasting->entry.record.key)) {
            continue;
        }
        if (lasting->n_misses++ == MISSES_MAX) {
            lasting_table_end(table, lasting, (uint32_t)(now_ms / 1000));
        } else {
            n_left++;
        }
    }
    return n_left;
}
