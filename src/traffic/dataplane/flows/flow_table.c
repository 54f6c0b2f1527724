#include "traffic/dataplane/flows/flow_table.h"

#include "base/xalloc.h"

#include <arpa/inet.h>
#include <assert.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE (sizeof(uint16_t[3]) + sizeof(struct flow_key))

static_assert(sizeof(struct flow_key) == 38 && sizeof(struct flow_record) == 82, "no padding");
static_assert(offsetof(struct flow_entry, record) ==
                  offsetof(struct flow_entry, salt) + sizeof(uint16_t[3]),
              "the salt and the key are hashed as one");

struct flow_key flow_key_of(const struct flow *flow)
{
    struct flow_key key = {.family = (uint8_t)flow->address.family,
                           .protocol = flow->protocol,
                           .client_port = flow->client_port,
                           .port = flow->port};

    memcpy(key.client, flow->client.bytes, sizeof key.client);
    memcpy(key.address, flow->address.bytes, sizeof key.address);
    return key;
}

struct flow_record flow_record_of(const struct flow *flow)
{
    struct flow_record record = {.key = flow_key_of(flow),
                                 .target_port = flow->target_port,
                                 .source_port = flow->source_port,
                                 .tcp_state = flow->tcp_state,
                                 .is_answered = !flow->is_unanswered,
                                 .is_assured = flow->is_assured};
    const uint32_t mark = htonl(flow->mark);

    memcpy(record.mark, &mark, sizeof mark);
    memcpy(record.target, flow->target.bytes, sizeof record.target);
    memcpy(record.source, flow->source.bytes, sizeof record.source);
    return record;
}

static struct ip make_ip(const struct flow_key *key, const uint8_t bytes[16])
{
    struct ip ip = {.family = key->family};

    memcpy(ip.bytes, bytes, sizeof ip.bytes);
    return ip;
}

struct flow flow_from_key(const struct flow_key *key)
{
    return (struct flow){.protocol = key->protocol,
                         .client = make_ip(key, key->client),
                         .client_port = key->client_port,
                         .address = make_ip(key, key->address),
                         .port = key->port,
                         .is_translated = true,
                         .is_open = true};
}

struct flow flow_from_record(const struct flow_record *record)
{
    struct flow flow = flow_from_key(&record->key);

    flow.target = make_ip(&record->key, record->target);
    flow.target_port = record->target_port;
    flow.source = make_ip(&record->key, record->source);
    flow.source_port = record->source_port;
    memcpy(&flow.mark, record->mark, sizeof flow.mark);
    flow.mark = ntohl(flow.mark);
    flow.tcp_state = record->tcp_state;
    flow.is_opening = record->tcp_state == TCP_CONNTRACK_SYN_SENT;
    flow.awaits_client = record->tcp_state == TCP_CONNTRACK_SYN_RECV;
    flow.is_unanswered = !record->is_answered;
    flow.is_assured = record->is_assured;
    return flow;
}

void flow_table_init(struct flow_table *table, uint64_t seed)
{
    *table = (struct flow_table){0};
    memcpy(table->salt, &seed, sizeof table->salt);
}

void flow_table_clear(struct flow_table *table)
{
    HASH_TABLE_FOR_EACH_SAFE(struct flow_group, group, &table->groups, in_table) {
        QUEUE_FOR_EACH_SAFE(struct flow_entry, entry, &group->flows, in_group) {
            free(entry);
        }
        free(group);
    }
    hash_table_close(&table->groups);
    hash_table_close(&table->entries);
}

struct flow_entry *flow_table_find(const struct flow_table *table, const struct flow_key *key)
{
    uint8_t name[NAME_SIZE];

    memcpy(name, table->salt, sizeof table->salt);
    memcpy(name + sizeof table->salt, key, sizeof *key);
    return hash_table_object(hash_table_find(&table->entries, name, sizeof name), struct flow_entry,
                             in_table);
}

struct flow_group *flow_table_find_group(const struct flow_table *table, const struct ip *address)
{
    return hash_table_object(hash_table_find(&table->groups, address, sizeof *address),
                             struct flow_group, in_table);
}

static struct flow_group *get_group(struct flow_table *table, const struct flow_key *key)
{
    const struct ip address = make_ip(key, key->address);
    struct flow_group *group = flow_table_find_group(table, &address);

    if (group == NULL) {
        group = xcalloc(1, sizeof *group);
        group->address = address;
        queue_init(&group->flows);
        hash_table_add(&table->groups, &group->in_table, &group->address, sizeof address);
    }
    return group;
}

struct flow_entry *flow_table_add(struct flow_table *table, const struct flow_record *record,
                                  size_t size)
{
    struct flow_entry *entry = table->entries.n_entries < FLOW_TABLE_MAX ? calloc(1, size) : NULL;
    struct flow_group *group;

    assert(size >= sizeof *entry);
    if (entry == NULL) {
        return NULL;
    }
    group = get_group(table, &record->key);
    memcpy(entry->salt, table->salt, sizeof entry->salt);
    entry->record = *record;
    entry->group = group;
    group->n_flows++;
    queue_push(&group->flows, &entry->in_group);
    hash_table_add(&table->entries, &entry->in_table,
                   (char *)entry + offsetof(struct flow_entry, salt), NAME_SIZE);
    return entry;
}

void flow_table_remove(struct flow_table *table, struct flow_entry *entry)
{
    struct flow_group *group = entry->group;

    hash_table_remove(&table->entries, &entry->in_table);
    queue_remove(&entry->in_group);
    entry->group = NULL;
    if (--group->n_flows == 0) {
        hash_table_remove(&table->groups, &group->in_table);
        free(group);
    }
}
