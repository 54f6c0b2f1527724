#include "traffic/dataplane/flows/flow_hints.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/sets.h"

#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

/* The kernel counts an element's time in ticks of up to 10 ms. */
#define TICK_MS 10

/* A dump takes quadratic time. It reads the processor time after this many elements. */
#define CHECK_INTERVAL 256

/* Two addresses, and three fields that are padded to four bytes. */
#define KEY_SIZE(address_size) (2 * (address_size) + 3 * 4)

/* The sets of flow_hints.nft. */
static const struct source {
    struct set_name set;
    bool is_young; /* An element is due at FLOW_HINTS_AGE_MS, and named again when it has left. */
} sources[] = {{{false, "young", 4}, true},
               {{false, "young", 6}, true},
               {{false, "changed", 4}, false},
               {{false, "changed", 6}, false}};

#define N_SOURCES (sizeof sources / sizeof sources[0])

/* An element of a set. */
struct entry {
    uint8_t key[KEY_SIZE(16)];
    bool is_due;
    bool is_fresh; /* It has become due, or was renewed, since the previous reading began. */
};

/* What shows that the rules may have left out a flow. */
struct rules_state {
    uint64_t table; /* The handle of the table. */
    struct rule_counter lost;
    struct rule_counter skipped;
};

struct flow_hints {
    struct mnl_socket *socket; /* NULL if it couldn't be reopened. */
    struct rules_state rules;
    struct buffer named[N_SOURCES]; /* The entries that have had a hint, sorted, each once. */
    int64_t read_ms;                /* When the last reading of the sets began. */
    int64_t young_complete_ms;      /* From when on the sets `young` have all young flows. */
    bool has_failed;                /* The last call has failed. */
};

/* One dump of a set. */
struct reading {
    const struct source *source;
    const struct buffer *named;
    bool includes_young;
    int64_t previous_ms;
    uint64_t end_cpu_us; /* The thread's processor time at which the dump is given up. */
    struct buffer entries;
    size_t n_dumped;
    bool is_enough;
};

static int64_t get_now_ms(void)
{
    return (int64_t)(clock_monotonic_us() / 1000);
}

int flow_hints_open(struct flow_hints **ret_hints, struct error *error)
{
    struct flow_hints *hints = xcalloc(1, sizeof(*hints));

    if (nfnetlink_open(&hints->socket, error) != ERROR_NONE) {
        free(hints);
        return (int)error->code;
    }
    *ret_hints = hints;
    return ERROR_NONE;
}

void flow_hints_close(struct flow_hints *hints)
{
    if (hints == NULL) {
        return;
    }
    for (size_t i = 0; i < N_SOURCES; i++) {
        buffer_close(&hints->named[i]);
    }
    nfnetlink_close(hints->socket);
    free(hints);
}

static size_t count_entries(const struct buffer *entries)
{
    return entries->size / sizeof(struct entry);
}

static int compare_entries(const void *a, const void *b)
{
    return memcmp(((const struct entry *)a)->key, ((const struct entry *)b)->key, KEY_SIZE(16));
}

/* Sorts ENTRIES, and merges those with the same key. */
static void sort_entries(struct buffer *entries)
{
    struct entry *all = (void *)entries->data;
    size_t n = 0;

    buffer_sort(entries, sizeof(*all), compare_entries);
    for (size_t i = 0; i < count_entries(entries); i++) {
        if (n > 0 && compare_entries(&all[n - 1], &all[i]) == 0) {
            all[n - 1].is_due &= all[i].is_due;
            all[n - 1].is_fresh |= all[i].is_fresh;
        } else {
            all[n++] = all[i];
        }
    }
    entries->size = n * sizeof(*all);
}

static void append_key(const struct source *source, const struct entry *entry, struct buffer *keys)
{
    const uint8_t *field = entry->key;
    struct flow key = {0};

    field = sets_parse_endpoint(field, source->set.family, &key.client, &key.client_port);
    field = sets_parse_endpoint(field, source->set.family, &key.address, &key.port);
    key.protocol = *field;
    buffer_append(keys, &key, sizeof key);
}

static void read_element(void *data, const struct raw_element *element)
{
    struct reading *reading = data;
    const int64_t age_ms = FLOW_HINTS_KEPT_MS - (int64_t)element->left_ms;
    const int64_t overdue_ms = age_ms - (reading->source->is_young ? FLOW_HINTS_AGE_MS : 0);
    struct entry entry = {.is_due = overdue_ms >= 0 || !reading->source->is_young,
                          .is_fresh = get_now_ms() - overdue_ms + TICK_MS >= reading->previous_ms};

    if (++reading->n_dumped % CHECK_INTERVAL == 0) {
        reading->is_enough = clock_thread_cpu_us() >= reading->end_cpu_us;
    }
    if (element->key_size != KEY_SIZE(element->family == 4 ? 4U : 16U)) {
        return;
    }
    memcpy(entry.key, element->key, element->key_size);
    if (entry.is_due || reading->includes_young ||
        buffer_search(reading->named, &entry, sizeof entry, compare_entries) != NULL) {
        buffer_append(&reading->entries, &entry, sizeof entry);
    }
}

/* Appends the hints that follow from the differences between a set's last two readings. A dump may
 * miss elements while its set changes. That only repeats or delays a hint, as each element is due
 * during several readings. */
static void append_hints(const struct reading *reading, struct buffer *keys)
{
    const struct entry *before = (const void *)reading->named->data;
    const struct entry *now = (const void *)reading->entries.data;
    const size_t n_before = count_entries(reading->named);
    const size_t n_now = count_entries(&reading->entries);

    for (size_t i = 0, j = 0; i < n_before || j < n_now;) {
        const int order = i == n_before ? 1
                          : j == n_now  ? -1
                                        : compare_entries(&before[i], &now[j]);

        if (order < 0) {
            if (reading->source->is_young) {
                append_key(reading->source, &before[i], keys);
            }
        } else if (now[j].is_due ? order > 0 || !before[i].is_due || now[j].is_fresh
                                 : reading->includes_young) {
            append_key(reading->source, &now[j], keys);
        }
        i += order <= 0;
        j += order >= 0;
    }
}

/* READING has the members that all sets share. Clears *IS_COMPLETE if the dump was given up. */
static int read_set(struct flow_hints *hints, size_t index, struct reading reading,
                    struct buffer *keys, bool *is_complete, struct error *error)
{
    int code;

    reading.source = &sources[index];
    reading.named = &hints->named[index];
    code = sets_dump(&hints->socket, sources[index].set, read_element, &reading, &reading.is_enough,
                     error);
    code = sets_allow_missing(code, error); /* The rules may lack the family. */
    if (code == ERROR_NONE && buffer_failed(&reading.entries)) {
        code = error_no_memory(error);
    }
    if (code != ERROR_NONE || reading.is_enough) {
        buffer_close(&reading.entries);
        *is_complete = false;
        return code;
    }
    sort_entries(&reading.entries);
    append_hints(&reading, keys);
    buffer_close(&hints->named[index]);
    hints->named[index] = reading.entries;
    return buffer_failed(keys) ? error_no_memory(error) : ERROR_NONE;
}

static int read_rules(struct mnl_socket *socket, struct rules_state *rules, struct error *error)
{
    int code = sets_read_rule_counter(socket, "hints_lost", &rules->lost, error);

    if (code == ERROR_NONE) {
        code = sets_read_rule_counter(socket, "hints_skipped", &rules->skipped, error);
    }
    return code != ERROR_NONE ? code
                              : sets_identify_table(socket, NFPROTO_INET, &rules->table, error);
}

/* Clears *IS_COMPLETE if hints of older flows may be missing. ERROR_NOT_FOUND: so are the rules. */
static int read_hints(struct flow_hints *hints, bool includes_young, struct buffer *keys,
                      bool *is_complete, struct error *error)
{
    const int64_t start_ms = get_now_ms();
    const struct rules_state before = hints->rules;
    const struct reading reading = {.includes_young = includes_young,
                                    .previous_ms = hints->read_ms,
                                    .end_cpu_us = clock_thread_cpu_us() + FLOW_HINTS_CPU_MAX_US};
    int code = hints->socket != NULL ? ERROR_NONE : nfnetlink_open(&hints->socket, error);

    code = code != ERROR_NONE ? code : read_rules(hints->socket, &hints->rules, error);
    if (code != ERROR_NONE) {
        return code;
    }
    if (hints->rules.skipped.n_packets != before.skipped.n_packets) {
        hints->young_complete_ms = start_ms + FLOW_HINTS_KEPT_MS;
    }
    if (hints->rules.table != before.table || hints->rules.lost.rule != before.lost.rule) {
        *is_complete = false;
    } else if (hints->rules.lost.n_packets != before.lost.n_packets) {
        /* A full set takes long to dump, and in a flood it has few real connections. */
        *is_complete = false;
        return ERROR_NONE;
    }
    for (size_t i = 0; i < N_SOURCES && code == ERROR_NONE; i++) {
        code = read_set(hints, i, reading, keys, is_complete, error);
    }
    *is_complete &=
        get_now_ms() - hints->read_ms + TICK_MS < FLOW_HINTS_KEPT_MS - FLOW_HINTS_AGE_MS;
    hints->read_ms = start_ms;
    return code;
}

int flow_hints_read(struct flow_hints *hints, bool includes_young, struct buffer *keys,
                    bool *ret_is_complete, struct error *error)
{
    const int64_t start_ms = get_now_ms();
    bool is_complete = !hints->has_failed;
    int code = read_hints(hints, includes_young, keys, &is_complete, error);

    hints->has_failed = code != ERROR_NONE;
    if (hints->has_failed || !is_complete) {
        is_complete = false;
        hints->young_complete_ms = start_ms + FLOW_HINTS_KEPT_MS;
    }
    code = sets_allow_missing(code, error);
    if (code != ERROR_NONE) {
        /* The socket may still have the rest of a response. */
        nfnetlink_close(hints->socket);
        hints->socket = NULL;
        return code;
    }
    *ret_is_complete = is_complete && (!includes_young || start_ms >= hints->young_complete_ms);
    return ERROR_NONE;
}
