/* The forwarding module against the kernel: real connections through its rules. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/forwarding_fixture.h"
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/dataplane/flows/flows.h"
#include "traffic/diagnosis/host/host_commands.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <unistd.h>

/* TCP and UDP at port 80, to three checked servers. */
struct web {
    struct service service;
    struct service_port ports[2];
    struct target targets[3];
    struct service_check checks[3];
    uint8_t conditions[3];
    struct node_facts node;
};

static const struct plan *plan_web(const struct web *web)
{
    return PLAN_OF(&web->service, .version = 1, .conditions = web->conditions, .node = web->node);
}

static void web_init(struct web *web)
{
    *web = (struct web){
        .service = {.address = lan_address(LISTEN_ADDRESS),
                    .ports = web->ports,
                    .n_ports = 2,
                    .checks = web->checks,
                    .n_checks = 3},
        .ports = {{.protocol = IPPROTO_TCP,
                   .first = 80,
                   .last = 80,
                   .targets = web->targets,
                   .n_targets = 3},
                  {.protocol = IPPROTO_UDP,
                   .first = 80,
                   .last = 80,
                   .targets = web->targets,
                   .n_targets = 3}},
    };
    for (uint32_t i = 0; i < 3; i++) {
        web->targets[i] = (struct target){lan_address(SERVER_A + (int)i),
                                          SERVER_PORT,
                                          1,
                                          TARGET_ACTIVE,
                                          i,
                                          i,
                                          .is_backup = false};
    }
}

static void web_serve(struct web *web)
{
    web_init(web);
    fixture_serve(plan_web(web));
}

/* Connects, and closes again. */
static struct connection try(enum host host, int from, int port)
{
    struct connection connection = lan_connect(host, from, port);

    if (connection.error == 0) {
        assert_int_equal(lan_send(connection.server, connection.client), 0);
    }
    lan_close(connection);
    return connection;
}

static int open_udp(int port)
{
    int fd = lan_socket(CLIENTS, SOCK_DGRAM, 0, 0, 0);

    assert_int_equal(lan_connect_socket(fd, LISTEN_ADDRESS, port), 0);
    return fd;
}

static struct connection try_udp(int port)
{
    struct connection connection = lan_exchange(open_udp(port));

    lan_close(connection);
    return connection;
}

static void hold(bool is_held)
{
    struct ip address = lan_address(LISTEN_ADDRESS);

    forwarding_hold(fixture.forwarding, &address, is_held);
    fixture_commit();
}

/* The sums of each set. */
struct sums {
    bool is_done;
    size_t n_elements[SET_ID_MAX];
    uint64_t n_total[SET_ID_MAX];
};

static void on_counted(void *data, const struct counts *counts, const char *failure)
{
    struct sums *sums = data;

    assert_null(failure);
    for (size_t i = 0; i < counts->n; i++) {
        sums->n_elements[counts->all[i].key.set]++;
        sums->n_total[counts->all[i].key.set] += counts->all[i].n_total;
    }
    sums->is_done = true;
}

static struct sums read_sums(void)
{
    struct sums sums = {0};
    struct counters_request request = {.data = &sums, .done = on_counted};
    struct counters counters;

    counters_init(&counters, forwarding_get_flow_reader(fixture.forwarding));
    counters_read(&counters, &request);
    while (!sums.is_done) {
        fixture_step();
    }
    counters_close(&counters);
    return sums;
}

static void assert_counts(uint64_t n_connections, uint64_t n_refused)
{
    struct sums sums = read_sums();

    assert_int_equal(sums.n_elements[SET_CONNECTIONS], 1);
    assert_int_equal(sums.n_total[SET_CONNECTIONS], n_connections);
    assert_int_equal(sums.n_total[SET_REFUSED], n_refused);
}

static void assert_ping(enum host host)
{
    int fd =
        lan_socket(host, SOCK_DGRAM, fixture.family == 4 ? IPPROTO_ICMP : IPPROTO_ICMPV6, 0, 0);
    uint8_t packet[8] = {fixture.family == 4 ? 8 : 128};

    assert_int_equal(
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){60, 0}, sizeof(struct timeval)),
        0);
    assert_int_equal(lan_connect_socket(fd, LISTEN_ADDRESS, 0), 0);
    assert_int_equal(send(fd, packet, sizeof(packet), 0), sizeof(packet));
    assert_int_equal(recv(fd, packet, sizeof(packet), 0), sizeof(packet));
    assert_int_equal(packet[0], fixture.family == 4 ? 0 : 129);
    close(fd);
}

static void connections_are_balanced_by_weight(void **state)
{
    unsigned n[3] = {0};
    struct web web;

    (void)state;
    web_init(&web);
    web.targets[1].weight = 4;
    web.conditions[2] = CONDITION_OFFLINE;
    fixture_serve(plan_web(&web));
    for (int i = 0; i < 300; i++) {
        struct connection connection = i % 2 == 0 ? try(CLIENTS, 0, 80) : try_udp(80);

        assert_int_equal(connection.error, 0);
        assert_int_equal(connection.source, LISTEN_ADDRESS);
        assert_int_equal(connection.port, SERVER_PORT);
        n[connection.target - SERVER_A]++;
    }
    assert_in_range(n[0], 15, 110);
    assert_int_equal(n[2], 0);
}

static void ranges_and_the_default_target_keep_the_port(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    web.service.has_default = true;
    web.service.default_target = lan_address(SERVER_C);
    web.targets[0].port = 0;
    web.ports[0] = (struct service_port){.protocol = IPPROTO_TCP,
                                         .first = 7,
                                         .last = SERVER_PORT,
                                         .targets = &web.targets[0],
                                         .n_targets = 1};
    web.ports[1] = (struct service_port){.protocol = IPPROTO_UDP,
                                         .first = 10000,
                                         .last = 65535,
                                         .targets = &web.targets[1],
                                         .n_targets = 1};
    fixture_serve(plan_web(&web));
    assert_int_equal(try(CLIENTS, 0, SERVER_PORT).target, SERVER_A);
    assert_int_equal(try(CLIENTS, 0, SERVER_PORT + 1).target, SERVER_C);
    assert_int_equal(try(CLIENTS, 0, SERVER_PORT + 1).port, SERVER_PORT + 1);
    assert_int_equal(try_udp(SERVER_PORT).target, SERVER_C);
    for (int port = 10000; port <= 65535; port += port < 13000 ? 111 : 3751) {
        assert_int_equal(try_udp(port).target, SERVER_B);
    }
    assert_int_equal(try_udp(65535).target, SERVER_B);
    assert_int_equal(try_udp(9999).error, ECONNREFUSED);
    assert_ping(CLIENTS);
}

static void a_held_address_answers_ping_and_refuses_the_rest(void **state)
{
    struct web web;

    (void)state;
    web_serve(&web);
    assert_ping(CLIENTS);
    assert_ping(NODE);
    /* The node itself listens at this port. */
    assert_int_equal(try(CLIENTS, 0, SERVER_PORT).error, ECONNREFUSED);
    assert_int_equal(try(NODE, 0, SERVER_PORT).error, ECONNREFUSED);
    assert_int_equal(try_udp(SERVER_PORT).error, ECONNREFUSED);
    assert_int_equal(try(CLIENTS, 0, 80).error, 0);
    assert_counts(1, 0);

    web.conditions[0] = CONDITION_OFFLINE;
    web.targets[1].state = TARGET_DRAIN;
    web.targets[2].state = TARGET_OFF;
    fixture_serve(plan_web(&web));
    assert_int_equal(try(CLIENTS, 0, 80).error, ECONNREFUSED);
    assert_int_equal(try_udp(80).error, ECONNREFUSED);
    assert_counts(1, 2);
}

static void backends_and_the_node_can_be_clients(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    web.ports[0].n_targets = 1;
    fixture_serve(plan_web(&web));
    assert_int_equal(try(SERVERS, SERVER_A, 80).target, SERVER_A);
    assert_int_equal(try(SERVERS, SERVER_B, 80).target, SERVER_A);
    assert_int_equal(try(NODE, 0, 80).source, LISTEN_ADDRESS);

    web.targets[0].address = lan_address(NODE_ADDRESS);
    fixture_serve(plan_web(&web));
    assert_int_equal(try(CLIENTS, 0, 80).target, NODE_ADDRESS);
    assert_int_equal(try(CLIENTS, 0, 80).source, LISTEN_ADDRESS);
    assert_int_equal(try(NODE, 0, 80).target, NODE_ADDRESS);
}

static void a_backend_can_see_the_source(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    web.service.source = SOURCE_CLIENT;
    web.ports[0].n_targets = 1;
    fixture_serve(plan_web(&web));
    assert_int_equal(try(CLIENTS, ROUTED_CLIENT, 80).source, ROUTED_CLIENT);
    assert_int_equal(try(NODE, 0, 80).source, NODE_ADDRESS);
    assert_int_equal(try(SERVERS, SERVER_A, 80).source, LISTEN_ADDRESS);
}

static void affinity_survives_a_new_table_and_a_failure(void **state)
{
    struct error error = ERROR_INIT;
    int targets[N_CLIENTS];
    unsigned seen = 0;
    struct web web;

    (void)state;
    web_init(&web);
    web.service.has_affinity = true;
    fixture_serve(plan_web(&web));
    for (int i = 0; i < N_CLIENTS; i++) {
        targets[i] = try(CLIENTS, FIRST_CLIENT + i, 80).target;
        seen |= 1U << (targets[i] - SERVER_A);
    }
    assert_int_equal(seen, 7);

    assert_int_equal(host_clean_up(&error), ERROR_NONE);
    fixture_restart();
    web.conditions[0] = CONDITION_OFFLINE;
    fixture_serve(plan_web(&web));
    for (int i = 0; i < N_CLIENTS; i++) {
        int target = try(CLIENTS, FIRST_CLIENT + i, 80).target;

        assert_true(targets[i] == SERVER_A ? target != SERVER_A : target == targets[i]);
    }
}

static enum flow_verdict find_udp_flow(void *data, const struct flow *flow)
{
    *(bool *)data |= flow->protocol == IPPROTO_UDP && flow->is_translated;
    return FLOWS_KEEP;
}

static bool has_udp_flow(const struct ip *address)
{
    bool is_found = false;
    const struct flows_visitor visitor = {.visit = find_udp_flow, .data = &is_found};
    struct flows_scope scope = {0};
    struct error error = ERROR_INIT;

    flows_scope_add(&scope, address);
    assert_int_equal(flows_dump(&scope, &visitor, &error), ERROR_NONE);
    return is_found;
}

static void a_udp_socket_follows_the_changes(void **state)
{
    int fd = open_udp(80);
    struct web web;
    int first;

    (void)state;
    web_serve(&web);
    hold(false);
    /* The node tracks this datagram as it routes it, without a translation. */
    assert_int_equal(send(fd, "x", 1, 0), 1);
    hold(true);
    fixture_await_sweep();
    first = lan_exchange(fd).target;
    assert_in_range(first, SERVER_A, SERVER_C);

    web.conditions[first - SERVER_A] = CONDITION_OFFLINE;
    fixture_serve(plan_web(&web));
    fixture_await_sweep();
    assert_int_not_equal(lan_exchange(fd).target, first);

    /* The closing sweeper deletes this flow, and may end after the general one. A datagram that is
     * sent meanwhile could lose its answer. */
    web.service.n_ports = 1;
    fixture_serve(plan_web(&web));
    while (has_udp_flow(&web.service.address)) {
        fixture_await_sweep();
    }
    assert_int_equal(lan_exchange(fd).error, ECONNREFUSED);

    web_serve(&web);
    assert_int_equal(lan_exchange(fd).error, 0);
    forwarding_remove(fixture.forwarding, &web.service.address);
    fixture_await_sweep();
    web.service.n_ports = 0;
    fixture_serve(plan_web(&web));
    assert_int_equal(lan_exchange(fd).error, ECONNREFUSED);
    close(fd);
}

static void draining_waits_for_open_connections(void **state)
{
    struct connection connection;
    size_t backend;
    struct web web;

    (void)state;
    web_serve(&web);
    connection = lan_connect(CLIENTS, 0, 80);
    backend = (size_t)(connection.target - SERVER_A);
    web.targets[backend].state = TARGET_DRAIN;
    fixture_serve(plan_web(&web));
    fixture_await_sweep();
    assert_int_equal(fixture.n_drained, 0);
    assert_int_equal(lan_send(connection.client, connection.server), 0);
    for (int i = 0; i < 30; i++) {
        assert_int_not_equal(try(CLIENTS, 0, 80).target, connection.target);
    }

    lan_close(connection);
    while (fixture.n_drained == 0) {
        fixture_step();
    }
    assert_int_equal(fixture.drained_backend, backend);
    assert_int_equal(fixture.drained_tag, 1);
    fixture_serve(plan_web(&web));
    fixture_await_sweep();
    assert_int_equal(fixture.n_drained, 1);
}

/* The node then knows as little of the connection as a new holder does. */
static void both_ends_of_a_deleted_flow_are_reset(void **state)
{
    struct connection connection;
    struct web web;

    (void)state;
    web_serve(&web);
    connection = lan_connect(CLIENTS, 0, 80);
    web.targets[connection.target - SERVER_A].state = TARGET_OFF;
    fixture_serve(plan_web(&web));
    while (fixture.n_drained == 0) {
        fixture_step();
    }
    assert_int_equal(lan_receive(connection.client), ECONNRESET);
    assert_int_equal(lan_receive(connection.server), ECONNRESET);
    lan_close(connection);
}

/* The removal and the new record share a load. A client then connects before the sweep. */
static void check_the_next_record(bool loads_loss_first)
{
    struct connection connection;
    struct web web;

    web_serve(&web);
    fixture_await_sweep();
    forwarding_note_loss(fixture.forwarding, &web.service.address);
    if (loads_loss_first) {
        fixture_commit();
    }
    forwarding_remove(fixture.forwarding, &web.service.address);
    web_serve(&web);
    connection = lan_connect(CLIENTS, 0, 80);
    assert_int_equal(connection.error, 0);
    fixture_await_sweep();
    assert_int_equal(lan_send(connection.client, connection.server), 0);
    lan_close(connection);
}

static void a_deleted_record_resets_no_client_of_the_next(void **state)
{
    (void)state;
    check_the_next_record(false);
    check_the_next_record(true);
}

/* A segment with SYN and FIN is invalid in every kernel; newer ones let those outside the window
 * pass. Both are sent into a connection, by either end. */
static void inject(enum host host, int fd, uint8_t flags)
{
    struct sockaddr_in own = {0};
    struct sockaddr_in peer = {0};
    uint16_t words[16] = {[4] = 0, [5] = htons(20), [8] = 0x1234, [10] = 0x5678};
    uint32_t sum = htons(IPPROTO_TCP);
    int raw;

    assert_int_equal(getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}), 0);
    assert_int_equal(getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)}), 0);
    memcpy(&words[0], &own.sin_addr, 4);
    memcpy(&words[2], &peer.sin_addr, 4);
    words[6] = own.sin_port;
    words[7] = peer.sin_port;
    words[12] = htons((uint16_t)(0x5000 | flags));
    for (size_t i = 0; i < 16; i++) {
        sum += words[i];
    }
    sum = (sum & 0xffff) + (sum >> 16);
    words[14] = (uint16_t) ~(sum + (sum >> 16));
    raw = lan_socket(host, SOCK_RAW, IPPROTO_TCP, (int)(ntohl(own.sin_addr.s_addr) & 0xff), 0);
    assert_int_equal(sendto(raw, &words[6], 20, 0, (struct sockaddr *)&peer, sizeof(peer)), 20);
    close(raw);
}

static void invalid_segments_cause_no_reset(void **state)
{
    static const char count_resets[] =
        "nft 'table ip watch { chain out { type filter hook output priority 0;"
        " tcp flags & rst == rst counter; }; }'";
    static const char has_none[] = "nft list table ip watch | grep -q 'packets 0 ' &&"
                                   " nft delete table ip watch";
    struct web web;

    (void)state;
    web_init(&web);
    assert_true(lan_run(NODE, count_resets) && lan_run(CLIENTS, count_resets));
    for (int i = 0; i < 2; i++) {
        struct connection connection;

        web.service.source = i == 1 ? SOURCE_CLIENT : SOURCE_LISTEN;
        fixture_serve(plan_web(&web));
        connection = lan_connect(CLIENTS, ROUTED_CLIENT, 80);
        for (int j = 0; j < 2; j++) {
            inject(CLIENTS, connection.client, j == 0 ? 0x10 : 0x13);
            inject(SERVERS, connection.server, j == 0 ? 0x10 : 0x13);
        }
        assert_int_equal(lan_send(connection.client, connection.server), 0);
        assert_int_equal(lan_send(connection.server, connection.client), 0);
        lan_close(connection);
    }
    assert_true(lan_run(NODE, has_none) && lan_run(CLIENTS, has_none));
}

static void clients_with_the_same_port_dont_collide(void **state)
{
    int fds[N_CLIENTS];
    struct web web;

    (void)state;
    web_init(&web);
    web.ports[0].n_targets = 1;
    fixture_serve(plan_web(&web));
    for (int i = 0; i < N_CLIENTS; i++) {
        fds[i] = lan_socket(CLIENTS, SOCK_STREAM, 0, FIRST_CLIENT + i, 20000);
        assert_int_equal(lan_connect_socket(fds[i], LISTEN_ADDRESS, 80), 0);
    }
    /* A lost SYN would have been counted twice. */
    assert_counts(N_CLIENTS, 0);
    for (int i = 0; i < N_CLIENTS; i++) {
        close(fds[i]);
    }
}

static void only_a_live_holder_translates_its_own_clients(void **state)
{
    int fd = lan_socket(NODE, SOCK_DGRAM, 0, 0, 0);
    struct web web;

    (void)state;
    web_serve(&web);
    assert_int_equal(lan_connect_socket(fd, LISTEN_ADDRESS, 80), 0);
    assert_int_equal(lan_exchange(fd).error, 0);
    hold(false);
    fixture_await_sweep();
    assert_int_equal(send(fd, "x", 1, 0), 1);
    assert_counts(1, 0);

    /* The first flow is gone, so this one is new. */
    hold(true);
    fixture_await_sweep();
    assert_int_equal(lan_exchange(fd).error, 0);
    assert_counts(2, 0);
    close(fd);

    /* As if the daemon had died, and the timeout had passed. */
    assert_true(lan_run(NODE, "nft flush set inet lbstate alive"));
    fd = lan_socket(NODE, SOCK_DGRAM, 0, 0, 0);
    assert_int_equal(lan_connect_socket(fd, LISTEN_ADDRESS, 80), 0);
    assert_int_equal(send(fd, "x", 1, 0), 1);
    assert_counts(2, 0);
    close(fd);
}

static void many_services_load_in_parts(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    for (int i = 1; i <= 1000; i++) {
        web.service.address.bytes[8] = (uint8_t)(i >> 8);
        web.service.address.bytes[9] = (uint8_t)i;
        forwarding_set(fixture.forwarding, plan_web(&web));
    }
    web_serve(&web);
    assert_int_equal(try(CLIENTS, 0, 80).error, 0);
    /* The counters of the targets follow by themselves. */
    while (read_sums().n_elements[SET_SENT_PORTS] < 3000) {
    }
    /* A dump may miss elements while the kernel is still growing the set. */
    assert_in_range(read_sums().n_elements[SET_CONNECTIONS], 500, 1001);

    /* Services that went while the daemon was down. */
    fixture_restart();
    web_serve(&web);
    assert_counts(1, 0);
}

static void the_translation_of_many_direct_services_follows(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    web.service.is_direct = true;
    web.service.n_ports = 1;
    for (int i = 1; i <= 1000; i++) {
        web.service.address.bytes[8] = (uint8_t)(i >> 8);
        web.service.address.bytes[9] = (uint8_t)i;
        forwarding_set(fixture.forwarding, plan_web(&web));
    }
    web.service.address = lan_address(LISTEN_ADDRESS);
    fixture_serve(plan_web(&web));
    while (read_sums().n_elements[SET_SENT_PORTS] < 3003) {
    }
    assert_int_equal(try(CLIENTS, 0, 80).source, NODE_ADDRESS); /* No interface has a hook. */
}

static void a_restart_keeps_flows_and_counters(void **state)
{
    int fd = open_udp(80);
    struct connection connection;
    struct web other;
    struct web web;
    int target;

    (void)state;
    web_serve(&web);
    web_init(&other);
    other.service.address = lan_address(LISTEN_ADDRESS + 1);
    fixture_serve(plan_web(&other));
    connection = lan_connect(CLIENTS, 0, 80);
    target = lan_exchange(fd).target;

    fixture_restart();
    assert_int_equal(fixture.n_adopted, 2);
    assert_int_equal(try(CLIENTS, 0, 80).error, 0);
    fixture_serve(plan_web(&web));
    fixture_await_sweep();
    assert_int_equal(lan_send(connection.server, connection.client), 0);
    assert_int_equal(lan_exchange(fd).target, target);
    assert_counts(3, 0);
    lan_close(connection);
    close(fd);
}

#define PUBLISH_PORT(TARGET)                                                                       \
    "nft 'table ip other { chain in { type nat hook prerouting priority -100; };"                  \
    " chain out { type nat hook postrouting priority 100; masquerade; }; };"                       \
    " flush chain ip other in; add rule ip other in udp dport 53 dnat to " TARGET ":8080'"

/* Docker publishes ports so. A new flow would go to the second target. */
static void a_floating_address_keeps_the_flows_of_other_programs(void **state)
{
    const struct ip address = lan_address(LISTEN_ADDRESS);
    const struct service *service =
        service_from_floating(&address, &(struct client_ports){{{IPPROTO_TCP, 80}}, 1}, false);
    int fd = open_udp(53);

    (void)state;
    assert_true(lan_run(NODE, PUBLISH_PORT("192.0.2.11")));
    assert_int_equal(lan_exchange(fd).target, SERVER_A);
    assert_true(lan_run(NODE, PUBLISH_PORT("192.0.2.12")));

    forwarding_set(fixture.forwarding, PLAN_OF(service, .version = 1));
    fixture_commit();
    fixture_await_sweep();
    assert_int_equal(lan_exchange(fd).target, SERVER_A);
    assert_true(lan_run(NODE, "nft delete table ip other"));
    service_unref(service);
    close(fd);
}

#define SETS_MARK "nft list ruleset | grep -q 'meta mark set meta mark | 0x08000000'"

/* It needs the rules of barriers. */
static void set_local_service(void)
{
    struct web web;

    web_init(&web);
    web.service.address = lan_address(LISTEN_ADDRESS + 1);
    web.service.is_direct = web.node.is_local = true;
    forwarding_set(fixture.forwarding, plan_web(&web));
}

/* A socket would keep the bit for its life. */
static void the_first_rules_set_no_mark_that_answers_inherit(void **state)
{
    (void)state;
    assert_true(lan_run(NODE, "echo 1 >/proc/sys/net/ipv4/tcp_fwmark_accept"));
    set_local_service();
    fixture_commit();
    assert_true(lan_run(NODE, "echo 0 >/proc/sys/net/ipv4/tcp_fwmark_accept"));
    assert_false(lan_run(NODE, SETS_MARK));
}

static void the_table_is_repaired(void **state)
{
    /* An operator's saved rules must load again. */
    static const char reload_and_delete[] =
        "r=$(nft list ruleset) && printf 'flush ruleset\\n%s\\n' \"$r\" | nft -f /dev/stdin &&"
        " nft delete element inet lbstate held_ip '{ 192.0.2.80 }'";
    static const char *const damages[] = {
        "nft flush ruleset",
        reload_and_delete,
        "nft 'delete table inet lbstate; table inet lbstate { set held_ip { type mark; }; }'",
    };
    struct web web;

    (void)state;
    web_init(&web);
    web.ports[1].last = 1000;
    web.service.source = SOURCE_CLIENT;
    web.service.is_bgp = true;
    set_local_service();
    fixture_serve(plan_web(&web));
    assert_true(lan_run(NODE, SETS_MARK " && nft list ruleset | grep -q 'maxseg size set'"));
    for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
        assert_true(lan_run(NODE, damages[i]));
        while (!lan_run(NODE, "nft list set inet lbstate held_ip 2>&1 | grep -q 192.0.2.80")) {
            fixture_step();
        }
        assert_int_equal(try(CLIENTS, ROUTED_CLIENT, 80).error, 0);
    }
}

/* From then on, the test's calls are the only ticks. */
static void tick(uv_handle_t *handle, void *data)
{
    if (handle->type == UV_TIMER && handle->data == data) {
        uv_timer_stop((uv_timer_t *)handle);
        ((uv_timer_t *)handle)->timer_cb((uv_timer_t *)handle);
    }
}

static void in_a_long_fight_no_rebuild_waits_for_a_tick(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    fixture_serve(plan_web(&web));
    for (int n_ticks = 0; n_ticks < 6; n_ticks++) {
        uv_walk(&fixture.loop, tick, fixture.forwarding);
        assert_false(forwarding_keeps_losing_rules(fixture.forwarding));
        for (int i = 0; i < 2; i++) {
            assert_true(lan_run(NODE, "nft flush ruleset"));
            while (!lan_run(NODE, "nft list set inet lbstate held_ip 2>&1 | grep -q 192.0.2.80")) {
                fixture_step();
            }
        }
    }
    for (int n_ticks = 0; n_ticks < 13; n_ticks++) {
        uv_walk(&fixture.loop, tick, fixture.forwarding);
        assert_true(forwarding_keeps_losing_rules(fixture.forwarding));
    }
    uv_walk(&fixture.loop, tick, fixture.forwarding);
    assert_false(forwarding_keeps_losing_rules(fixture.forwarding));
}

static void a_reload_counts_once_if_its_rebuild_ends_in_the_next_tick(void **state)
{
    struct web web;

    (void)state;
    web_init(&web);
    fixture_serve(plan_web(&web));
    for (int n_reloads = 0; n_reloads < 5; n_reloads++) {
        fixture_await_sweep();
        assert_true(lan_run(NODE, "nft flush ruleset"));
        fixture_step();
        uv_walk(&fixture.loop, tick, fixture.forwarding);
        fixture_commit();
        uv_walk(&fixture.loop, tick, fixture.forwarding);
        assert_int_equal(forwarding_count_flushes(fixture.forwarding), n_reloads + 1);
        assert_false(forwarding_keeps_losing_rules(fixture.forwarding));
    }
}

/* Probes of silent targets take all descriptors that select() can handle. */
static void the_table_loads_with_many_descriptors(void **state)
{
    int fds[FD_SETSIZE];
    struct rlimit limit;
    struct web web;

    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = MAX(limit.rlim_cur, 2 * FD_SETSIZE);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    for (size_t i = 0; i < FD_SETSIZE; i++) {
        fds[i] = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
        assert_true(fds[i] >= 0);
    }
    web_init(&web);
    fixture_serve(plan_web(&web));
    for (size_t i = 0; i < FD_SETSIZE; i++) {
        close(fds[i]);
    }
    assert_int_equal(try(CLIENTS, FIRST_CLIENT, 80).error, 0);
}

static void a_refused_service_stops_no_other(void **state)
{
    struct web other;
    struct web web;

    (void)state;
    assert_true(lan_run(NODE, "nft 'table inet lbstate { set hairpins_ip {"
                              " type ipv4_addr . ipv4_addr . ipv4_addr; size 1; }; }'"));
    web_init(&other);
    other.service.address = lan_address(LISTEN_ADDRESS + 1);
    other.service.source = SOURCE_CLIENT;
    forwarding_set(fixture.forwarding, plan_web(&other));
    web_serve(&web);
    assert_string_equal(fixture.refusal, "netfilter: a set is full");
    assert_int_equal(fixture.refused.bytes[3], LISTEN_ADDRESS + 1);
    assert_int_equal(try(CLIENTS, 0, 80).error, 0);
    assert_counts(1, 0);

    /* A record that is deleted and made again within one job looks like a change. */
    fixture.refusal[0] = '\0';
    fixture_serve(plan_web(&other));
    assert_string_equal(fixture.refusal, "netfilter: a set is full");

    other.service.source = SOURCE_LISTEN;
    fixture_serve(plan_web(&other));
    assert_string_equal(fixture.refusal, "");
}

static void assert_report(const char *command, unsigned n_lines, const char *part)
{
    struct buffer report = {0};
    struct buffer notes = {0};

    assert_true(lan_run(NODE, command));
    assert_int_equal(host_check(false, &report, &notes), n_lines);
    assert_non_null(strstr(buffer_string(&report), part));
    buffer_close(&report);
    buffer_close(&notes);
}

static void the_check_names_what_the_host_lacks(void **state)
{
    (void)state;
    assert_report("true", 0, "");
    assert_true(lan_run(NODE, "test -z \"$(nft list tables)\""));
    assert_report("nft 'table inet wall { chain pass { type filter hook forward priority 0;"
                  " policy drop; }; }'",
                  1, "\"inet wall pass\" drops forwarded");
    assert_report("nft add rule inet wall pass ct status dnat accept", 0, "");
    /* Input matters only for a backend on the node, which the daemon knows of. */
    assert_report("nft 'table inet wall { chain in { type filter hook input priority 0;"
                  " policy drop; }; }'",
                  0, "");
    assert_report("nft insert rule inet wall pass counter reject", 1, "\"inet wall pass\" drops");
    assert_report("nft delete table inet wall; cd /proc/sys/net; echo 0 >ipv4/ip_forward;"
                  " echo 0 >ipv6/conf/all/forwarding",
                  1, "with --forwarding=own");
    assert_report("cd /proc/sys/net; echo 1 >ipv4/ip_forward; echo 1 >ipv6/conf/all/forwarding", 0,
                  "");
}

static void the_clean_up_removes_table_and_flows(void **state)
{
    int fd = open_udp(80);
    struct error error = ERROR_INIT;
    struct web web;

    (void)state;
    web_serve(&web);
    assert_int_equal(lan_exchange(fd).error, 0);
    fixture_restart();
    assert_int_equal(host_clean_up(&error), ERROR_NONE);
    assert_true(lan_run(NODE, "test -z \"$(nft list ruleset)\""));
    /* A flow that was left would go on in the new table. */
    web.service.n_ports = 0;
    fixture_serve(plan_web(&web));
    assert_int_equal(lan_exchange(fd).error, ECONNREFUSED);
    close(fd);
}

#define IN_FAMILY(TEST, FAMILY)                                                                    \
    {                                                                                              \
#TEST " (IPv" #FAMILY ")", TEST, fixture_set_up, fixture_tear_down, &(int){FAMILY },       \
    }
#define IN_BOTH(TEST) IN_FAMILY(TEST, 4), IN_FAMILY(TEST, 6)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_BOTH(connections_are_balanced_by_weight),
        IN_BOTH(ranges_and_the_default_target_keep_the_port),
        IN_BOTH(a_held_address_answers_ping_and_refuses_the_rest),
        IN_BOTH(backends_and_the_node_can_be_clients),
        IN_BOTH(a_backend_can_see_the_source),
        IN_BOTH(affinity_survives_a_new_table_and_a_failure),
        IN_BOTH(a_udp_socket_follows_the_changes),
        IN_FAMILY(draining_waits_for_open_connections, 4),
        IN_BOTH(both_ends_of_a_deleted_flow_are_reset),
        IN_FAMILY(a_deleted_record_resets_no_client_of_the_next, 4),
        IN_FAMILY(invalid_segments_cause_no_reset, 4),
        IN_FAMILY(clients_with_the_same_port_dont_collide, 4),
        IN_FAMILY(only_a_live_holder_translates_its_own_clients, 4),
        IN_FAMILY(many_services_load_in_parts, 6),
        IN_FAMILY(the_translation_of_many_direct_services_follows, 6),
        IN_BOTH(a_restart_keeps_flows_and_counters),
        IN_FAMILY(a_floating_address_keeps_the_flows_of_other_programs, 4),
        IN_FAMILY(the_first_rules_set_no_mark_that_answers_inherit, 4),
        IN_FAMILY(the_table_is_repaired, 4),
        IN_FAMILY(in_a_long_fight_no_rebuild_waits_for_a_tick, 4),
        IN_FAMILY(a_reload_counts_once_if_its_rebuild_ends_in_the_next_tick, 4),
        IN_FAMILY(the_table_loads_with_many_descriptors, 4),
        IN_FAMILY(a_refused_service_stops_no_other, 4),
        IN_FAMILY(the_check_names_what_the_host_lacks, 4),
        IN_FAMILY(the_clean_up_removes_table_and_flows, 4),
    };

    if (!lan_start()) {
        return 77;
    }
    return cmocka_run_group_tests_name("forwarding", tests, NULL, NULL);
}
