/* Which connections a list keeps, in which order, and how it names them. */
#include "base/json_read.h"
#include "base/traffic_rpc.h"
#include "test/lib/cmocka_all.h"
#include "traffic/dataplane/sync/audit.h"
#include "traffic/dataplane/direct/direct.h"
#include "traffic/output/connection_list.h"

#include <arpa/inet.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack_tcp.h>
#include <string.h>

#define NOW_S 100000

static const struct ip vip = {4, {192, 0, 2, 80}};
static const struct ip host = {4, {192, 0, 2, 4}};
static const struct ip client = {4, {198, 51, 100, 1}};

static struct connection_list list;
static json_t *written;

/* The port tcp:80 has the backends NAME and "b2", on the ports 8080 and 8081 of one host. */
static void open_list(const char *name, const char *backend, size_t limit)
{
    const struct target targets[] = {{.address = host, .port = 8080, .backend = 0},
                                     {.address = host, .port = 8081, .backend = 1}};
    const struct service_port port = {
        .protocol = IPPROTO_TCP, .first = 80, .last = 80, .targets = targets, .n_targets = 2};
    const struct catalog_record record = {
        .service = service_new(&(struct service){.address = vip, .ports = &port, .n_ports = 1}),
        .backends = (struct catalog_backend[]){{.name = name}, {.name = "b2"}},
        .n_backends = 2};
    const struct connection_filter filter = {"", backend, limit};
    const char *refused;
    struct error error;

    assert_int_equal(connection_list_open(&list, &record, &filter, &refused, &error), ERROR_NONE);
    service_unref(record.service);
}

static int close_list(void **state)
{
    (void)state;
    connection_list_close(&list);
    json_decref(written);
    return 0;
}

static struct flow flow_from(unsigned port)
{
    return (struct flow){.protocol = IPPROTO_TCP,
                         .client = client,
                         .client_port = (uint16_t)port,
                         .address = vip,
                         .port = 80,
                         .target = host,
                         .target_port = 8080,
                         .is_translated = true,
                         .is_open = true,
                         .tcp_state = TCP_CONNTRACK_ESTABLISHED};
}

/* Returns the size of the text. */
static size_t write_list(void)
{
    struct buffer text = {0};
    struct error error;
    size_t size;

    assert_int_equal(connection_list_write(&list, NOW_S, &text, &error), ERROR_NONE);
    size = text.size;
    written = json_read(text.data, size, 0, NULL);
    assert_non_null(written);
    buffer_close(&text);
    return size;
}

static struct connection_row row_at(size_t i)
{
    struct connection_row row;

    assert_true(connection_row_read(json_array_get(written, i), &row));
    return row;
}

static void the_first_clients_stay_in_any_order(void **state)
{
    (void)state;
    open_list("b1", "", 7);
    for (unsigned i = 1; i <= 1000; i++) {
        const struct flow flow = flow_from(i * 337 % 1000);

        connection_list_add_flow(&list, &flow);
    }
    write_list();
    assert_int_equal(list.n_translated, 1000);
    assert_int_equal(json_array_size(written), 7);
    for (size_t i = 0; i < 7; i++) {
        assert_int_equal(row_at(i).client_port, i);
    }
}

static void long_names_end_the_list_early(void **state)
{
    char name[1000] = "";

    (void)state;
    open_list(memset(name, 'b', sizeof name - 1), "", LISTING_LIMIT_MAX);
    for (unsigned i = 0; i < LISTING_LIMIT_MAX; i++) {
        const struct flow flow = flow_from(i);

        connection_list_add_flow(&list, &flow);
    }
    assert_in_range(write_list(), CONNECTION_LIST_SIZE_MAX - 1100, CONNECTION_LIST_SIZE_MAX + 1);
    assert_int_equal(list.n_translated, LISTING_LIMIT_MAX);
}

static void only_open_flows_of_the_backend_match(void **state)
{
    struct flow flows[6];

    (void)state;
    open_list("b1", "b1", 10);
    for (unsigned i = 0; i < 6; i++) {
        flows[i] = flow_from(i);
    }
    flows[0].is_open = false;
    flows[1].is_translated = false;
    flows[2].address = host;
    flows[3].target_port = 8081;
    flows[4].port = 81;
    for (size_t i = 0; i < 6; i++) {
        connection_list_add_flow(&list, &flows[i]);
    }
    write_list();
    assert_int_equal(json_array_size(written), 1);
    assert_int_equal(row_at(0).client_port, 5);
}

static void flows_have_states_and_backends(void **state)
{
    static const struct {
        uint8_t tcp_state;
        uint16_t target_port;
        const char *state;
        const char *backend;
    } cases[] = {{TCP_CONNTRACK_SYN_SENT, 8080, "syn_sent", "b1"},
                 {TCP_CONNTRACK_SYN_RECV, 8081, "syn_received", "b2"},
                 {TCP_CONNTRACK_FIN_WAIT, 8082, "fin_wait", ""},
                 {TCP_CONNTRACK_CLOSE_WAIT, 8080, "close_wait", "b1"},
                 {TCP_CONNTRACK_LAST_ACK, 8080, "last_ack", "b1"}};
    const unsigned n = sizeof cases / sizeof cases[0];

    (void)state;
    open_list("b1", "", 10);
    for (unsigned i = 0; i < n; i++) {
        struct flow flow = flow_from(i);

        flow.tcp_state = cases[i].tcp_state;
        flow.target_port = cases[i].target_port;
        connection_list_add_flow(&list, &flow);
    }
    write_list();
    for (size_t i = 0; i < n; i++) {
        assert_string_equal(row_at(i).state, cases[i].state);
        assert_string_equal(row_at(i).backend, cases[i].backend);
    }
}

static void direct_connections_have_their_silence(void **state)
{
    struct sync_table_entry entries[5];

    (void)state;
    open_list("b1", "", 10);
    for (uint16_t i = 0; i < 5; i++) {
        entries[i] =
            (struct sync_table_entry){.note = {.key = {.client_port = htons(i), .port = htons(80)},
                                               .family = 4,
                                               .target = direct_target_id(&host),
                                               .seen_s = NOW_S - AUDIT_OPEN_S + 1}};
        memcpy(entries[i].note.key.address, vip.bytes, 4);
    }
    entries[0].has_begun_here = true;
    entries[2].note.seen_s--;
    entries[3].note.is_closed = true;
    entries[4].is_cut = true;
    for (size_t i = 0; i < 5; i++) {
        connection_list_add_entry(&list, &entries[i]);
    }
    write_list();
    assert_int_equal(list.n_direct, 3);
    assert_true(row_at(0).silence_s + 1 < row_at(1).silence_s);
    assert_string_equal(row_at(1).state, "established");
    assert_string_equal(row_at(2).state, "idle");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_first_clients_stay_in_any_order, close_list),
        cmocka_unit_test_teardown(long_names_end_the_list_early, close_list),
        cmocka_unit_test_teardown(only_open_flows_of_the_backend_match, close_list),
        cmocka_unit_test_teardown(flows_have_states_and_backends, close_list),
        cmocka_unit_test_teardown(direct_connections_have_their_silence, close_list),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
