#include "test/lib/cmocka_all.h"
#include "traffic/clients/udp_clients.h"

#define SECOND_US UINT64_C(1000000)

static const struct ip vip = {4, {192, 0, 2, 80}};

static struct udp_clients here;
static struct udp_clients there;

static int begin(void **state)
{
    (void)state;
    udp_clients_init(&here);
    udp_clients_init(&there);
    return 0;
}

static int end(void **state)
{
    (void)state;
    udp_clients_close(&here);
    udp_clients_close(&there);
    return 0;
}

static void add(uint16_t port, uint8_t client, uint32_t left_s)
{
    udp_clients_add(
        &here, &(struct known_udp_client){vip, port, {4, {10, 1, 0, client}}, left_s * 1000}, 0);
}

static bool is_known_there(uint16_t port, uint8_t client, uint64_t now_s)
{
    return udp_clients_have(&there, &vip, port, &(struct ip){4, {10, 1, 0, client}},
                            now_s * SECOND_US);
}

static void hear(const char *text, size_t size, uint64_t now_s)
{
    json_t *told = json_loadb(text, size, 0, NULL);

    assert_non_null(told);
    udp_clients_read(&there, told, now_s * SECOND_US);
    json_decref(told);
}

static void tell(uint64_t here_s, uint64_t there_s)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, false);
    udp_clients_write(&here, here_s * SECOND_US, &w);
    hear(text.data, text.size, there_s);
    buffer_close(&text);
}

static void a_client_is_told_with_the_rest_of_its_time(void **state)
{
    (void)state;
    add(53, 1, 300);
    add(53, 2, 100);
    tell(100, 5000);
    assert_true(is_known_there(53, 1, 5199));
    assert_false(is_known_there(53, 1, 5200));
    assert_false(is_known_there(53, 2, 5000));
    assert_false(is_known_there(54, 1, 5000));
    udp_clients_prune(&there, 5199 * SECOND_US);
    assert_false(udp_clients_are_empty(&there));
    udp_clients_prune(&there, 5200 * SECOND_US);
    assert_true(udp_clients_are_empty(&there));
}

static void a_port_keeps_the_clients_with_the_latest_answers(void **state)
{
    (void)state;
    for (uint8_t i = 1; i <= UDP_CLIENTS_PER_PORT + 1; i++) {
        add(53, i, 10U + i);
    }
    add(53, 100, 1);
    add(53, 2, 1);
    tell(0, 0);
    assert_int_equal(udp_clients_count(&there, &vip, 53, 5 * SECOND_US), UDP_CLIENTS_PER_PORT);
    assert_false(is_known_there(53, 1, 0));
    assert_false(is_known_there(53, 100, 0));
}

static void all_ports_get_their_turns_between_new_samples(void **state)
{
    (void)state;
    for (uint8_t turn = 0; turn < UDP_CLIENTS_PORTS_MAX / UDP_CLIENTS_PORTS_TOLD_MAX; turn++) {
        udp_clients_expire_all(&here);
        for (uint16_t port = 1; port <= UDP_CLIENTS_PORTS_MAX + 1; port++) {
            add(port, turn, 300);
        }
        tell(0, 0);
    }
    for (uint16_t port = 1; port <= UDP_CLIENTS_PORTS_MAX; port++) {
        assert_int_equal(udp_clients_count(&there, &vip, port, 0), 1);
    }
    assert_int_equal(udp_clients_count(&here, &vip, UDP_CLIENTS_PORTS_MAX + 1, 0), 0);
}

static void what_is_malformed_is_left_out(void **state)
{
    static const char text[] = "[null, [], [\"x\", 53, \"10.1.0.1\", 9],"
                               " [\"192.0.2.80\", 65589, \"10.1.0.2\", 9],"
                               " [\"192.0.2.80\", 53, \"10.1.0.3\", -1],"
                               " [\"192.0.2.80\", 53, \"10.1.0.4\", 300001],"
                               " [\"192.0.2.80\", 53, \"10.1.0.5\", 300000]]";

    (void)state;
    udp_clients_read(&there, NULL, 0);
    hear(text, sizeof text - 1, 0);
    assert_int_equal(udp_clients_count(&there, &vip, 53, 0), 1);
    assert_true(is_known_there(53, 5, 0));
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_client_is_told_with_the_rest_of_its_time),
        TEST(a_port_keeps_the_clients_with_the_latest_answers),
        TEST(all_ports_get_their_turns_between_new_samples),
        TEST(what_is_malformed_is_left_out),
    };

    return cmocka_run_group_tests_name("udp_clients", tests, NULL, NULL);
}
