#include "status/problem_memory.h"

#include "base/json_writer.h"
#include "rules/traffic/finding.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SECOND_US UINT64_C(1000000)

enum entry_state {
    ENTRY_NEW,     /* It hasn't lasted long enough. */
    ENTRY_LASTING, /* Its begin is due. */
    ENTRY_STORED,
    ENTRY_ENDED, /* Only its hold time is still of use. */
};

struct entry {
    struct hash_entry by_subject;
    struct queue link;
    enum entry_state state;
    unsigned hold_s; /* 0: it has never lasted. */
    char *record;    /* As in struct problem_write. NULL: an earlier leader has stored it. */
    int64_t since_s;
    uint64_t lasting_us; /* From then on it has lasted long enough. */
    int64_t n_times;
    bool is_seen; /* By the update that is under way. */
    bool is_absent;
    uint64_t absent_us; /* Since when it is absent, on both clocks. */
    int64_t until_s;
    char subject[];
};

struct subject {
    enum problem_severity severity;
    const struct traffic_problem *problem;
    const struct held_address *place; /* NULL: it is about MEMBER. */
    const char *member;
};

/* -- Subjects -------------------------------------------------------------- */

/* Gets the subject INDEX of the problem in SUBJECT. One subject stands for all addresses that the
 * problem only counts. False: there are no more. */
static bool get_subject(struct subject *subject, size_t index)
{
    const struct traffic_problem *problem = subject->problem;

    subject->place = index < problem->n_places ? &problem->places[index] : NULL;
    subject->member = subject->place != NULL ? "" : problem_first_member(problem);
    if (problem->n_places > 0) {
        return index < problem->n_places + (problem->n_addresses > (int64_t)problem->n_places);
    }
    if (index < problem->n_members) {
        subject->member = problem->members[index];
    }
    return index < MAX(problem->n_members, 1);
}

/* The result is in TEXT. NULL: out of memory. */
static const char *name_subject(const struct subject *subject, struct buffer *text)
{
    const struct problem_text *words = &subject->problem->text;
    const struct held_address *place = subject->place;

    buffer_reset(text);
    buffer_printf(text, "%s %s/%s %s", problem_severity_name(subject->severity), words->topic,
                  words->code, subject->member);
    if (place != NULL) {
        buffer_printf(text, "%s/%s/%s", place->project, place->network, place->address);
    }
    if (problem_has_backend(subject->problem)) {
        buffer_printf(text, " %s", words->backend);
    }
    return buffer_string(text);
}

/* NULL: this release doesn't know the code. */
static const struct finding_type *find_type(const struct subject *subject)
{
    const enum finding_code code = finding_code_parse(subject->problem->text.code);

    return code != CODE_NONE ? finding_type_of(code) : NULL;
}

/* True: clients may fail, or are kept from a backend or a node. */
static bool concerns_clients(const struct subject *subject)
{
    const struct finding_type *type = find_type(subject);

    return subject->severity != PROBLEM_WARNING ||
           (type != NULL && (type->traits & TRAIT_DIVERTS) != 0);
}

/* After a failover, the death of a node is only a warning about a member. */
static bool is_in_history(const struct subject *subject)
{
    const struct finding_type *type = find_type(subject);

    return concerns_clients(subject) ||
           (type != NULL && (type->topic == FINDING_MEMBER || type->topic == FINDING_CLUSTER));
}

static void write_record(struct json_writer *w, const struct subject *subject,
                         const struct problem_reading *reading)
{
    const struct traffic_problem *problem = subject->problem;
    const struct held_address *place = subject->place;
    const char *names[MEMBERS_MAX];

    json_write_object_begin(w);
    json_write_member(w, "project", place != NULL ? place->project : "");
    json_write_member(w, "network", place != NULL ? place->network : "");
    json_write_member(w, "name", place != NULL ? place->address : "");
    json_write_integer_member(w, "revision", reading->revision);
    json_write_key(w, "problem");
    json_write_object_begin(w);
    json_write_member(w, "severity", problem_severity_name(subject->severity));
    json_write_member(w, "code", problem->text.code);
    json_write_member(w, "topic", problem->text.topic);
    json_write_key(w, "members");
    if (place != NULL) {
        const size_t index = (size_t)(place - problem->places);

        json_write_strings(w, names, problem_get_place_members(problem, index, names));
    } else if (problem->n_places == 0 && problem->n_members > 0) {
        json_write_strings(w, &subject->member, 1);
    } else {
        json_write_strings(w, problem->members, problem->n_members);
    }
    if (place == NULL) {
        json_write_integer_member(w, "addresses",
                                  problem->n_addresses - (int64_t)problem->n_places);
    }
    if (problem_has_backend(problem)) {
        json_write_member(w, "backend", problem->text.backend);
    }
    json_write_member(w, "cause", problem->text.cause);
    json_write_integer_member(w, "since", reading->now_s);
    json_write_object_end(w);
    json_write_object_end(w);
}

/* Returns a text for free(). NULL: out of memory. */
static char *new_record(const struct subject *subject, const struct problem_reading *reading)
{
    struct buffer text = {0};
    struct json_writer w;
    char *record;

    json_writer_init(&w, &text, false);
    if (is_in_history(subject)) {
        write_record(&w, subject, reading);
    }
    record = buffer_string(&text) != NULL ? strdup(buffer_string(&text)) : NULL;
    buffer_close(&text);
    return record;
}

/* -- Entries --------------------------------------------------------------- */

static struct entry *find(const struct problem_memory *memory, const char *subject)
{
    return hash_table_object(hash_table_find(&memory->by_subject, subject, strlen(subject)),
                             struct entry, by_subject);
}

/* NULL: out of memory. */
static struct entry *add(struct problem_memory *memory, const char *subject)
{
    const size_t size = strlen(subject);
    struct entry *entry = calloc(1, sizeof *entry + size + 1);

    if (entry != NULL) {
        entry->state = ENTRY_ENDED;
        memcpy(entry->subject, subject, size + 1);
        hash_table_add(&memory->by_subject, &entry->by_subject, entry->subject, size);
        queue_push(&memory->entries, &entry->link);
    }
    return entry;
}

static void forget(struct problem_memory *memory, struct entry *entry)
{
    hash_table_remove(&memory->by_subject, &entry->by_subject);
    queue_remove(&entry->link);
    free(entry->record);
    free(entry);
}

static bool is_full(const struct problem_memory *memory)
{
    return memory->by_subject.n_entries >= PROBLEM_SUBJECTS_MAX;
}

/* SUBJECT, which has the NAME, has no entry or an ended one. */
static void begin(struct problem_memory *memory, const struct subject *subject, const char *name,
                  const struct problem_reading *reading)
{
    const uint64_t lasting_ms =
        concerns_clients(subject) ? PROBLEM_LASTING_MS : PROBLEM_WARNING_LASTING_MS;
    struct entry *entry = find(memory, name);
    char *record = entry != NULL || !is_full(memory) ? new_record(subject, reading) : NULL;

    if (entry == NULL && record != NULL) {
        entry = add(memory, name);
    }
    if (entry == NULL || record == NULL) {
        free(record);
        return;
    }
    free(entry->record);
    entry->record = record;
    entry->state = ENTRY_NEW;
    entry->since_s = reading->now_s;
    entry->lasting_us = reading->now_us + lasting_ms * 1000;
    entry->n_times = 1;
    entry->is_seen = true;
    entry->is_absent = false;
}

static bool is_absent_for(const struct entry *entry, unsigned seconds, uint64_t now_us)
{
    return entry->is_absent && now_us - entry->absent_us >= seconds * SECOND_US;
}

/* -- Updates --------------------------------------------------------------- */

static int compare_with_row(const void *subject, const void *row)
{
    return strcmp(subject, ((const struct problem_row *)row)->subject);
}

static const struct problem_row *find_row(const struct problem_rows *rows, const char *subject)
{
    return rows->n == 0 ? NULL
                        : bsearch(subject, rows->all, rows->n, sizeof *rows->all, compare_with_row);
}

/* The rows decide what is stored: a write may have failed, and another member may have led. */
static void follow_rows(struct problem_memory *memory, const struct problem_rows *rows)
{
    QUEUE_FOR_EACH_SAFE(struct entry, entry, &memory->entries, link) {
        const bool is_lost = entry->state == ENTRY_STORED && find_row(rows, entry->subject) == NULL;

        entry->is_seen = false;
        if (is_lost && entry->record == NULL) {
            forget(memory, entry);
        } else if (is_lost) {
            entry->state = ENTRY_LASTING;
        }
    }
    for (size_t i = 0; i < rows->n; i++) {
        struct entry *entry = find(memory, rows->all[i].subject);

        entry = entry != NULL ? entry : add(memory, rows->all[i].subject);
        if (entry != NULL) {
            entry->state = ENTRY_STORED;
            entry->since_s = rows->all[i].since_s;
            entry->hold_s = entry->hold_s != 0 ? entry->hold_s : PROBLEM_HOLD_INHERITED_S;
            entry->n_times = MAX(entry->n_times, 1);
        }
    }
}

static void note_present(struct entry *entry, uint64_t now_us)
{
    entry->is_seen = true;
    entry->n_times += entry->is_absent;
    entry->is_absent = false;
    if (entry->state == ENTRY_NEW && now_us >= entry->lasting_us) {
        entry->state = ENTRY_LASTING;
        entry->hold_s = MIN(MAX(2 * entry->hold_s, PROBLEM_HOLD_MIN_S), PROBLEM_HOLD_MAX_S);
    }
}

static void note_problem(struct problem_memory *memory, struct subject subject,
                         const struct problem_reading *reading, struct buffer *text)
{
    for (size_t i = 0; get_subject(&subject, i); i++) {
        const char *name = name_subject(&subject, text);
        struct entry *entry = name != NULL ? find(memory, name) : NULL;

        if (entry != NULL && entry->state != ENTRY_ENDED) {
            note_present(entry, reading->now_us);
        } else if (name != NULL) {
            begin(memory, &subject, name, reading);
        }
    }
}

/* Ends ENTRY, unless that takes a write. */
static void note_absent(struct entry *entry, const struct problem_reading *reading)
{
    if (!entry->is_absent) {
        entry->is_absent = true;
        entry->absent_us = reading->now_us;
        entry->until_s = MAX(reading->now_s, entry->since_s);
    }
    if (entry->state == ENTRY_NEW
            ? is_absent_for(entry, PROBLEM_HOLD_MIN_S, reading->now_us)
            : entry->state == ENTRY_LASTING && (!reading->will_store || entry->record[0] == '\0') &&
                  is_absent_for(entry, entry->hold_s, reading->now_us)) {
        entry->state = ENTRY_ENDED;
    }
}

void problem_memory_update(struct problem_memory *memory, const struct problem_reading *reading)
{
    struct buffer text = {0};
    bool needs_room;

    follow_rows(memory, &reading->rows);
    for (enum problem_severity severity = 0; severity < PROBLEM_SEVERITIES; severity++) {
        const struct problem_list *list = &reading->problems->lists[severity];

        for (size_t i = 0; i < list->n_listed; i++) {
            note_problem(memory, (struct subject){.severity = severity, .problem = list->listed[i]},
                         reading, &text);
        }
    }
    buffer_close(&text);
    needs_room = is_full(memory);
    QUEUE_FOR_EACH_SAFE(struct entry, entry, &memory->entries, link) {
        if (!entry->is_seen) {
            note_absent(entry, reading);
        }
        if (entry->state == ENTRY_ENDED &&
            (needs_room || entry->hold_s == 0 ||
             is_absent_for(entry, PROBLEM_FORGET_S, reading->now_us))) {
            forget(memory, entry);
        }
    }
}

/* -- The rest of the interface --------------------------------------------- */

void problem_memory_init(struct problem_memory *memory)
{
    memory->by_subject = (struct hash_table){0};
    queue_init(&memory->entries);
}

void problem_memory_clear(struct problem_memory *memory)
{
    QUEUE_FOR_EACH_SAFE(struct entry, entry, &memory->entries, link) {
        forget(memory, entry);
    }
    hash_table_close(&memory->by_subject);
}

/* Returns the earliest begin of the subjects of the problem in SUBJECT. 0: it is unknown. */
static int64_t find_since(struct problem_memory *memory, struct subject subject,
                          const struct problem_reading *reading, struct buffer *text)
{
    int64_t since_s = INT64_MAX;

    for (size_t i = 0; get_subject(&subject, i); i++) {
        const char *name = name_subject(&subject, text);
        const struct problem_row *row = name != NULL ? find_row(&reading->rows, name) : NULL;
        const struct entry *entry = name != NULL ? find(memory, name) : NULL;

        if (row != NULL) {
            since_s = MIN(since_s, row->since_s);
        } else if (entry != NULL && entry->state != ENTRY_ENDED &&
                   (entry->state != ENTRY_NEW || !reading->is_own_view)) {
            since_s = MIN(since_s, entry->since_s);
        }
    }
    if (since_s != INT64_MAX) {
        return since_s;
    }
    /* Only the first subject is the same in all readings, however many addresses they name. */
    if (get_subject(&subject, 0) && name_subject(&subject, text) != NULL) {
        const struct entry *entry = find(memory, text->data);

        if (entry == NULL || entry->state == ENTRY_ENDED) {
            begin(memory, &subject, text->data, reading);
        }
    }
    return reading->is_own_view ? 0 : reading->now_s;
}

void problem_memory_date(struct problem_memory *memory, const struct problem_reading *reading)
{
    struct buffer text = {0};

    for (enum problem_severity severity = 0; severity < PROBLEM_SEVERITIES; severity++) {
        const struct problem_list *list = &reading->problems->lists[severity];

        for (size_t i = 0; i < list->n_listed; i++) {
            const struct subject subject = {.severity = severity, .problem = list->listed[i]};

            list->listed[i]->since_s = find_since(memory, subject, reading, &text);
        }
    }
    buffer_close(&text);
}

size_t problem_memory_take_writes(struct problem_memory *memory, uint64_t now_us,
                                  struct arena *arena,
                                  struct problem_write writes[PROBLEM_WRITES_MAX])
{
    size_t n = 0;

    QUEUE_FOR_EACH(struct entry, entry, &memory->entries, link) {
        const bool begins = entry->state == ENTRY_LASTING;
        const bool ends =
            (begins || entry->state == ENTRY_STORED) && is_absent_for(entry, entry->hold_s, now_us);

        if (n == PROBLEM_WRITES_MAX || (!begins && !ends)) {
            continue;
        }
        writes[n] =
            (struct problem_write){.row = {arena_strdup(arena, entry->subject), entry->since_s},
                                   .record = begins ? arena_strdup(arena, entry->record) : NULL,
                                   .until_s = ends ? entry->until_s : 0,
                                   .n_times = entry->n_times};
        if (writes[n].row.subject != NULL && (!begins || writes[n].record != NULL)) {
            entry->state = ends ? ENTRY_ENDED : ENTRY_STORED;
            n++;
        }
    }
    return n;
}
