/* The notes, the sync table, the audit and the removed targets of src/traffic/direct. */
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/dataplane/sync/removed_targets.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/dataplane/nat/nat.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define NOW_S  1000000
#define WALL_S 1800000000

static struct error error;

static struct ip ip(const char *text)
{
    struct ip parsed;

    assert_true(ip_parse(text, &parsed));
    return parsed;
}

static uint32_t id(const char *text)
{
    const struct ip address = ip(text);

    return direct_target_id(&address);
}

/* A connection to 192.0.2.80:80. */
static struct note make_note(uint32_t client, const char *target)
{
    struct note note = {
        .key = {.client_port = htons(1024), .address = {192, 0, 2, 80}, .port = htons(80)},
        .family = 4,
        .target = id(target),
        .version = 5,
        .seen_s = NOW_S};

    client = htonl(client);
    memcpy(note.key.client, &client, sizeof client);
    return note;
}

static void merge(struct sync_table *sync_table, struct note note)
{
    assert_int_equal(sync_table_merge(sync_table, &note, &error), ERROR_NONE);
}

/* Returns the number of notes that TO has got. The way takes DELAY_S. */
static size_t pass_on(const struct sync_table *from, int64_t *cursor, struct sync_table *to,
                      int64_t delay_s)
{
    struct buffer notes = {0};
    bool has_more = true;
    size_t n;

    while (has_more) {
        struct buffer text = {0};

        has_more = sync_table_write_page(from, cursor, NOW_S + 1000, &text);
        assert_int_equal(notes_read(text.data, text.size, NOW_S + 1000 + delay_s, &notes, &error),
                         ERROR_NONE);
        buffer_close(&text);
    }
    n = notes_count(&notes);
    for (size_t i = 0; i < n; i++) {
        merge(to, *notes_at(&notes, i));
    }
    buffer_close(&notes);
    return n;
}

/* Other versions of lbtrafficd must read this text. */
static void test_text(void **state)
{
    struct note note = make_note(0xc6336401, "192.0.2.4");
    struct buffer notes = {0};
    struct buffer text = {0};

    (void)state;
    note.target = 0x01020304;
    note.is_closed = true;
    note_write(&note, NOW_S + 7, &text);
    assert_string_equal(buffer_string(&text), "hMYzZAEEAAAAwAACUABQAAABAgMEAAAAAAAAAAUAAAAH");
    assert_int_equal(notes_read(text.data, text.size, 50, &notes, &error), ERROR_NONE);
    assert_int_equal(notes_count(&notes), 1);
    assert_int_equal(note_compare_keys(notes_at(&notes, 0), &note), 0);
    assert_int_equal(notes_at(&notes, 0)->target, note.target);
    assert_int_equal(notes_at(&notes, 0)->version, 5);
    assert_int_equal(notes_at(&notes, 0)->seen_s, 43);
    assert_true(notes_at(&notes, 0)->is_closed);
    buffer_close(&notes);
    buffer_close(&text);
}

static void assert_refused(const char *text, size_t size)
{
    struct buffer notes = {0};

    assert_int_equal(notes_read(text, size, NOW_S, &notes, &error), ERROR_INVALID);
    assert_int_equal(notes.size, 0);
    buffer_close(&notes);
}

static void test_bad_texts(void **state)
{
    const struct note good = make_note(1, "192.0.2.4");
    struct note bad[] = {good, good, good, good};
    struct buffer text = {0};

    (void)state;
    bad[0].family = 5;
    bad[1].key.zero_1 = 1;
    bad[2].key.zero_2 = 1;
    bad[3].version = (uint64_t)INT64_MAX + 1;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        buffer_reset(&text);
        note_write(&good, NOW_S, &text);
        note_write(&bad[i], NOW_S, &text);
        assert_refused(text.data, text.size);
    }
    for (size_t i = 0; i < NOTE_TEXT_SIZE; i++) {
        static const char strangers[] = "= \n-\xff";

        for (size_t j = 0; j < sizeof strangers; j++) {
            buffer_reset(&text);
            note_write(&good, NOW_S, &text);
            assert_refused(text.data, i + (i == 0));
            text.data[i] = strangers[j];
            assert_refused(text.data, text.size);
        }
    }
    buffer_reset(&text);
    note_write(&good, NOW_S, &text);
    text.data[NOTE_TEXT_SIZE - 5] = '/'; /* Its age. */
    assert_refused(text.data, text.size);
    buffer_reset(&text);
    for (size_t i = 0; i <= NOTES_PAGE_MAX; i++) {
        note_write(&good, NOW_S, &text);
    }
    assert_refused(text.data, text.size);
    buffer_close(&text);
}

static void test_echo_is_no_news(void **state)
{
    struct note note = make_note(1, "192.0.2.4");
    struct sync_table a;
    struct sync_table b;
    int64_t of_a = 0;
    int64_t of_b = 0;

    (void)state;
    sync_table_init(&a, 1, UINT64_MAX);
    sync_table_init(&b, 2, 0);
    merge(&a, note);
    assert_int_equal(pass_on(&a, &of_a, &b, 10), 1);
    assert_int_equal(pass_on(&b, &of_b, &a, 10), 1);
    assert_int_equal(pass_on(&a, &of_a, &b, 10), 0);
    assert_int_equal(sync_table_find(&a, &note)->note.seen_s, NOW_S);

    note.seen_s += SYNC_TABLE_NEWS_S + 10;
    merge(&a, note);
    assert_int_equal(pass_on(&a, &of_a, &b, 0), 1);
    assert_int_equal(sync_table_find(&b, &note)->note.seen_s, note.seen_s);

    /* The cursor of another sync table gets everything, whichever side it is on. */
    assert_int_equal(pass_on(&b, &of_a, &a, 0), 1);
    assert_int_equal(pass_on(&a, &of_b, &b, 0), 1);
    sync_table_clear(&a);
    sync_table_clear(&b);
}

static void test_versions(void **state)
{
    struct note open = make_note(1, "192.0.2.4");
    struct note other = make_note(1, "192.0.2.5");
    struct note closed = open;
    struct sync_table sync_table;

    (void)state;
    sync_table_init(&sync_table, 1, 1);
    open.version = (uint64_t)WALL_S * 2000; /* That node's clock is far ahead. */
    merge(&sync_table, open);
    closed.is_closed = true;
    assert_int_equal(sync_table_record(&sync_table, closed, WALL_S, &error), ERROR_NONE);
    open.seen_s += 1000;
    merge(&sync_table, open);
    assert_int_equal(sync_table.n_open, 0);

    assert_int_equal(sync_table_record(&sync_table, other, WALL_S, &error), ERROR_NONE);
    assert_int_equal(sync_table.n_open, 1);
    assert_int_equal(sync_table_find(&sync_table, &open)->note.target, other.target);
    closed.version = open.version + 2;
    merge(&sync_table, closed);
    assert_int_equal(sync_table.n_open, 0);
    sync_table_clear(&sync_table);
}

struct bench {
    struct sync_table sync_table;
    struct target targets[2];
    struct service_port port;
    struct service service;

    struct audited audited;
    bool is_busy[2];
    bool is_behind; /* Another node has later records. */
    struct audit audit;
};

static void open_bench(struct bench *bench)
{
    *bench = (struct bench){
        .targets = {{.address = ip("192.0.2.4"), .weight = 1},
                    {.address = ip("192.0.2.5"), .weight = 1, .backend = 1}},
        .port = {.protocol = IPPROTO_TCP,
                 .first = 80,
                 .last = 80,
                 .targets = bench->targets,
                 .n_targets = 2},
        .service = {.address = ip("192.0.2.80"),
                    .is_direct = true,
                    .ports = &bench->port,
                    .n_ports = 1},

        .audited = {.family = 4,
                    .address = {192, 0, 2, 80},
                    .is_held = true,
                    .n_backends = 2,
                    .is_busy = bench->is_busy},
    };
    bench->audited.plan = PLAN_OF(&bench->service);
    sync_table_init(&bench->sync_table, 1, 1);
}

static void close_bench(struct bench *bench)
{
    audit_close(&bench->audit);
    sync_table_clear(&bench->sync_table);
}

/* Returns the number of open connections. */
static uint64_t audit_at(struct bench *bench, int64_t after_s)
{
    struct audited *services[] = {&bench->audited};
    uint64_t n = 0;

    bench->audited.plan = PLAN_OF(&bench->service);
    audit_close(&bench->audit);
    assert_int_equal(audit_run(&bench->sync_table, services, 1, !bench->is_behind, NOW_S + after_s,
                               &bench->audit, &error),
                     ERROR_NONE);
    for (size_t i = 0; i < bench->audit.counts.size / sizeof(struct count); i++) {
        n += ((const struct count *)(void *)bench->audit.counts.data)[i].n_open;
    }
    return n;
}

static void test_silence(void **state)
{
    const struct note note = make_note(1, "192.0.2.4");
    struct bench bench;

    (void)state;
    open_bench(&bench);
    bench.targets[0].state = TARGET_DRAIN;
    merge(&bench.sync_table, note);
    sync_table_find(&bench.sync_table, &note)->is_kept = true;
    assert_int_equal(audit_at(&bench, 0), 1);
    assert_int_equal(bench.audit.provoked.size + bench.audit.checked.size, 0);
    assert_int_equal(audit_at(&bench, AUDIT_OPEN_S - 1), 1);
    assert_int_equal(bench.audit.provoked.size, sizeof(struct flow));
    assert_int_equal(notes_count(&bench.audit.checked), 1);
    assert_true(bench.is_busy[0] && !bench.is_busy[1]);

    assert_int_equal(audit_at(&bench, AUDIT_OPEN_S), 0);
    assert_false(bench.is_busy[0]);
    assert_int_equal(audit_at(&bench, NOTE_LIFETIME_S - 1), 0);
    assert_int_equal(bench.audit.dropped.size, 0);
    assert_int_equal(audit_at(&bench, NOTE_LIFETIME_S), 0);
    assert_int_equal(notes_count(&bench.audit.dropped), 1);
    assert_int_equal(audit_at(&bench, NOTE_LIFETIME_S + AUDIT_OPEN_S), 0);
    assert_null(sync_table_find(&bench.sync_table, &note));
    close_bench(&bench);
}

static void test_disabled_and_removed(void **state)
{
    const struct note disabled = make_note(1, "192.0.2.4");
    struct buffer text = {0};
    struct bench bench;
    int64_t cursor = 0;

    (void)state;
    open_bench(&bench);
    merge(&bench.sync_table, disabled);
    merge(&bench.sync_table, make_note(2, "192.0.2.5"));
    merge(&bench.sync_table, make_note(3, "192.0.2.6"));
    bench.targets[0].state = TARGET_OFF;
    atomic_store(&bench.audited.is_outdated, true);
    assert_int_equal(audit_at(&bench, 0), 2);

    atomic_store(&bench.audited.is_outdated, false);
    assert_int_equal(audit_at(&bench, 0), 1);
    assert_int_equal(bench.audit.provoked.size, sizeof(struct flow));
    assert_int_equal(bench.audit.orphans.size, sizeof(struct orphan));
    merge(&bench.sync_table, disabled);
    assert_true(sync_table_find(&bench.sync_table, &disabled)->is_cut);
    assert_false(sync_table_write_page(&bench.sync_table, &cursor, NOW_S, &text));
    assert_int_equal(text.size, 2 * NOTE_TEXT_SIZE);
    buffer_close(&text);
    close_bench(&bench);
}

static void test_unknown_address(void **state)
{
    struct note note = make_note(1, "192.0.2.4");
    struct bench bench;

    (void)state;
    open_bench(&bench);
    note.key.address[3] = 81;
    merge(&bench.sync_table, note);
    sync_table_find(&bench.sync_table, &note)->is_kept = true;
    assert_int_equal(audit_at(&bench, 0), 0);
    assert_int_equal(audit_at(&bench, AUDIT_RECORD_WAIT_S - 1), 0);
    assert_false(sync_table_find(&bench.sync_table, &note)->is_cut);

    bench.is_behind = true;
    assert_int_equal(audit_at(&bench, AUDIT_RECORD_WAIT_S), 0);
    assert_false(sync_table_find(&bench.sync_table, &note)->is_cut);

    bench.is_behind = false;
    assert_int_equal(audit_at(&bench, AUDIT_RECORD_WAIT_S), 0);
    assert_int_equal(notes_count(&bench.audit.dropped), 1);
    assert_int_equal(bench.audit.provoked.size, 0);

    /* The connection doesn't count for a new record with that address. */
    bench.audited.address[3] = 81;
    assert_int_equal(audit_at(&bench, AUDIT_RECORD_WAIT_S + 1), 0);
    close_bench(&bench);
}

static void test_limits(void **state)
{
    struct note note = make_note(0, "192.0.2.4");
    struct bench bench;
    struct sync_table other;
    int64_t cursor = 0;

    (void)state;
    open_bench(&bench);
    sync_table_init(&other, 2, 2);
    for (uint32_t i = 1; i <= SYNC_TABLE_OPEN_MAX; i++) {
        memcpy(note.key.client, &i, sizeof i);
        merge(&bench.sync_table, note);
    }
    note.key.client_port++;
    assert_int_equal(sync_table_merge(&bench.sync_table, &note, &error), ERROR_TOO_LARGE);
    assert_int_equal(audit_at(&bench, 0), SYNC_TABLE_OPEN_MAX);
    assert_int_equal(pass_on(&bench.sync_table, &cursor, &other, 0), SYNC_TABLE_OPEN_MAX);
    assert_int_equal(other.n_open, SYNC_TABLE_OPEN_MAX);

    assert_true(bench.is_busy[1]);

    /* Silent connections make room, but only as many as must. */
    assert_int_equal(audit_at(&bench, AUDIT_OPEN_S), 0);
    assert_int_equal(bench.sync_table.n_open, AUDIT_TIGHT);
    merge(&bench.sync_table, note);

    sync_table_clear(&other);
    note.is_closed = true;
    for (uint32_t i = 0; i <= SYNC_TABLE_CLOSED_MAX; i++) {
        memcpy(note.key.client, &i, sizeof i);
        merge(&other, note);
    }
    assert_non_null(sync_table_find(&other, &note));
    memset(note.key.client, 0, sizeof note.key.client);
    assert_null(sync_table_find(&other, &note));
    sync_table_clear(&other);
    close_bench(&bench);
}

static void test_flood_spares_others(void **state)
{
    struct note quiet = make_note(1, "192.0.2.4");
    struct note forged = quiet;
    struct bench flooded;
    struct bench other;
    struct audited *services[] = {&flooded.audited, &other.audited};
    struct sync_table *sync_table = &flooded.sync_table;

    (void)state;
    open_bench(&flooded);
    open_bench(&other);
    quiet.key.address[3] = other.audited.address[3] = 81;
    quiet.seen_s -= AUDIT_OPEN_S;
    merge(sync_table, quiet);
    for (uint32_t i = 1; i < AUDIT_OVER_LIMIT; i++) {
        memcpy(forged.key.client, &i, sizeof i);
        merge(sync_table, forged);
    }
    assert_int_equal(audit_run(sync_table, services, 2, true, NOW_S, &flooded.audit, &error),
                     ERROR_NONE);
    assert_non_null(sync_table_find(sync_table, &quiet));
    assert_true(audit_refuses(sync_table, audit_find(services, 2, &forged)));
    assert_false(audit_refuses(sync_table, audit_find(services, 2, &quiet)));
    assert_true(flooded.is_busy[1] && !other.is_busy[1]);

    /* One that ends before the audit doesn't hide that others were refused. */
    forged.is_closed = true;
    merge(sync_table, forged);
    for (int i = 0; i < 2; i++) {
        audit_close(&flooded.audit);
        assert_int_equal(audit_run(sync_table, services, 2, true, NOW_S, &flooded.audit, &error),
                         ERROR_NONE);
        assert_int_equal(flooded.is_busy[1], i == 0);
        assert_int_equal(flooded.audit.was_over_limit, i == 0);
    }

    /* Nor does one that brings its address back within its quota. */
    quiet.seen_s = NOW_S;
    for (uint32_t i = 1; i <= AUDIT_QUOTA; i++) {
        memcpy(quiet.key.client, &i, sizeof i);
        merge(sync_table, quiet);
    }
    assert_true(audit_count(sync_table, services, 2));
    assert_true(audit_refuses(sync_table, &other.audited));
    quiet.is_closed = true;
    merge(sync_table, quiet);
    audit_close(&flooded.audit);
    assert_int_equal(audit_run(sync_table, services, 2, true, NOW_S, &flooded.audit, &error),
                     ERROR_NONE);
    assert_false(audit_refuses(sync_table, &other.audited));
    assert_true(other.is_busy[1]);
    close_bench(&flooded);
    close_bench(&other);
}

static int read_removed_targets(struct removed_targets *removed_targets, const char *text)
{
    json_t *list = json_loads(text, JSON_DECODE_ANY, NULL);
    int rv;

    assert_non_null(list);
    rv = removed_targets_read(removed_targets, list, NOW_S, &error);
    json_decref(list);
    return rv;
}

static void assert_removed_targets(const struct removed_targets *removed_targets,
                                   const char *expected)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    removed_targets_write(removed_targets, &w);
    assert_string_equal(buffer_string(&text), expected);
    buffer_close(&text);
}

static void test_removed_targets(void **state)
{
    static const char good[] = "[[\"192.0.2.80\",\"192.0.2.6\"]]";
    static const char *const bad[] = {"{}",
                                      "7",
                                      "[7]",
                                      "[[\"192.0.2.80\"]]",
                                      "[[\"192.0.2.80\",\"b1\"]]",
                                      "[[\"192.0.2.80\",\"2001:db8::4\"]]"};
    struct removed_targets removed_targets = {0};
    struct buffer many = {0};
    struct bench bench;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(read_removed_targets(&removed_targets, bad[i]), ERROR_INVALID);
    }
    for (size_t i = 0; i <= REMOVED_TARGETS_MAX; i++) {
        buffer_printf(&many, "%c[\"192.0.2.80\",\"192.0.2.6\"]", i == 0 ? '[' : ',');
    }
    buffer_append_char(&many, ']');
    assert_int_equal(read_removed_targets(&removed_targets, buffer_string(&many)), ERROR_INVALID);
    assert_int_equal(removed_targets.n_new, 0);

    /* Only connections keep one, so two nodes can't keep it for each other. */
    assert_int_equal(read_removed_targets(&removed_targets, good), ERROR_NONE);
    assert_int_equal(removed_targets.n_new, 1);
    assert_removed_targets(&removed_targets, "[]");
    open_bench(&bench);
    merge(&bench.sync_table, make_note(1, "192.0.2.6"));
    assert_int_equal(audit_at(&bench, 0), 0);
    removed_targets_note_use(&removed_targets, &bench.audit.orphans, NOW_S + 1);
    assert_removed_targets(&removed_targets, good);
    removed_targets_note_use(&removed_targets, &(struct buffer){0}, NOW_S + 2);
    assert_removed_targets(&removed_targets, "[]");
    removed_targets_note_use(&removed_targets, &(struct buffer){0}, NOW_S + 3600);
    assert_int_equal(removed_targets.table.n_entries, 0);
    close_bench(&bench);
    removed_targets_close(&removed_targets);
    buffer_close(&many);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text),
        cmocka_unit_test(test_bad_texts),
        cmocka_unit_test(test_echo_is_no_news),
        cmocka_unit_test(test_versions),
        cmocka_unit_test(test_silence),
        cmocka_unit_test(test_disabled_and_removed),
        cmocka_unit_test(test_unknown_address),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_flood_spares_others),
        cmocka_unit_test(test_removed_targets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
