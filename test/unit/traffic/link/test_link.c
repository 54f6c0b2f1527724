/* The link against the real kernel. The switch of the nodes A and B is a bridge that snoops on MLD.
 * It is also their neighbour. */
#include "base/clock.h"
#include "test/unit/traffic/wire_fixture.h"
#include "traffic/link/frame_socket.h"
#include "traffic/link/link.h"

#include <linux/if_packet.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

#define MAC_LAN "02:00:00:00:00:01"
#define MAC_A   "02:00:00:00:00:0a"
#define MAC_B   "02:00:00:00:00:0b"
#define IPV4    "198.18.0.128"
#define IPV6    "2001:db8::80"
#define N_MANY  3300
#define MANY    0x1000 /* The last two bytes of the first of them. */

struct node {
    char letter;
    struct machine machine;
    struct link *link;
    unsigned n_changes;
    unsigned n_yielded;
    unsigned n_blocked;
    unsigned n_served;
    struct pinged *pinged[8]; /* By the member's id. */

    /* What the switch has seen of it. */
    unsigned n_claims; /* For IPV4 and IPV6. */
    unsigned n_pings_to_all;
};

static struct node a;
static struct node b;
static struct machine lan;
static int bridge_index;
static uv_poll_t sniffers[N_PACKET_SOCKETS];
static int sniffer_fds[N_PACKET_SOCKETS];
static bool was_announced[2][N_MANY];
static unsigned n_announced;
static struct error error;
static void (*imitate)(const struct frame *frame); /* Lets the switch play another machine. */

static void on_sniffed(uv_poll_t *poll, int status, int events)
{
    size_t kind = (size_t)(poll - sniffers);
    struct frame_batch batch = {.is_last = false};

    (void)status;
    (void)events;
    while (!batch.is_last) {
        assert_int_equal(frame_socket_receive(sniffer_fds[kind], &batch, &error), 0);
        for (size_t i = 0; i < batch.n_frames; i++) {
            const struct frame *frame = &batch.frames[i].frame;
            size_t family = frame->address.family == 6;
            const uint8_t *end = frame->address.bytes + (family == 0 ? 2 : 14);
            struct node *sender = frame->sender.bytes[5] == 0x0a ? &a : &b;
            unsigned number = (unsigned)end[0] << 8 | end[1];

            sender->n_claims += frame->kind == FRAME_CLAIM && number == 0x80;
            if (kind != SOCKET_PRIVATE && imitate != NULL) {
                imitate(frame);
            }
            sender->n_pings_to_all += frame->kind == FRAME_PING && !frame->is_unicast;
            if (frame->kind == FRAME_CLAIM && number - MANY < N_MANY) {
                n_announced += !was_announced[family][number - MANY];
                was_announced[family][number - MANY] = true;
            }
        }
    }
}

static void on_interfaces(void *data)
{
    ((struct node *)data)->n_changes++;
}

static void on_yielded(void *data, const struct frame *frame)
{
    const struct ip *address = &frame->address;

    assert_int_equal(address->bytes[address->family == 4 ? 3 : 15], 0x80);
    ((struct node *)data)->n_yielded++;
}

static void on_acd_changed(void *data, const struct ip *address)
{
    (void)data;
    (void)address;
}

static void on_usage(void *data, const struct frame *frame)
{
    ((struct node *)data)->n_blocked += frame->kind == FRAME_BLOCKED;
    ((struct node *)data)->n_served += frame->kind == FRAME_CLAIM && frame->address.family == 6;
}

static void on_silence(void *data)
{
    (void)data;
}

static void add_addresses(const struct node *node, const char *name)
{
    wire_do(&node->machine,
            "ip link set %s up; ip address add 198.18.0.%d/16 dev %s;"
            "ip address add 2001:db8::%c/64 dev %s",
            name, node->letter - 'a' + 10, name, node->letter, name);
}

static void plug_in(const struct node *node)
{
    wire_do(&lan,
            "n=%c; ip link add p$n type veth peer eth0 address 02:00:00:00:00:0$n "
            "netns /proc/$PPID/fd/%d; ip link set p$n master br0 up",
            node->letter, node->machine.namespace);
    add_addresses(node, "eth0");
}

/* Returns what link_check_route() says. */
static const char *check(const struct node *node, const char *route, const char *parent)
{
    struct ip_subnet subnet;

    assert_true(ip_subnet_parse(route, &subnet));
    return link_check_route(node->link, &subnet, parent, &error) == 0 ? "" : error.message;
}

static bool works(const struct node *node)
{
    return check(node, IPV4 "/28", "")[0] == '\0' && check(node, IPV6 "/124", "")[0] == '\0';
}

static void on_announcing(void *data, const struct ip *address)
{
    (void)data;
    (void)address;
}

static void start_node(struct node *node, char letter)
{
    const struct link_options options = {.loop = &node->machine.loop,
                                         .data = node,
                                         .on_interfaces = on_interfaces,
                                         .on_yielded = on_yielded,
                                         .on_acd_changed = on_acd_changed,
                                         .on_usage = on_usage,
                                         .on_silence = on_silence,
                                         .on_announcing = on_announcing};

    *node = (struct node){.letter = letter};
    wire_start(&node->machine);
    wire_do(&node->machine,
            "cd /proc/sys/net; echo 1 | tee ipv4/ip_forward ipv6/conf/all/forwarding >/dev/null");
    assert_int_equal(link_open(&options, &node->link, &error), 0);
    plug_in(node);
}

static int set_up(void **state)
{
    (void)state;
    imitate = NULL;
    wire_start(&lan);
    wire_do(&lan, "ip link add br0 address 02:00:00:00:00:01 type bridge; ip link set br0 up;"
                  "ip address add 198.18.0.1/16 dev br0; ip address add 2001:db8::1/64 dev br0");
    bridge_index = (int)if_nametoindex("br0");
    for (size_t i = 0; i < N_PACKET_SOCKETS; i++) {
        assert_int_equal(frame_socket_open((enum socket_kind)i, &sniffer_fds[i], &error), 0);
        uv_poll_init(&lan.loop, &sniffers[i], sniffer_fds[i]);
        uv_poll_start(&sniffers[i], UV_READABLE, on_sniffed);
    }
    start_node(&a, 'a');
    start_node(&b, 'b');
    WIRE_WAIT(works(&a) && works(&b) &&
              wire_holds(&lan, "[ $(bridge link | grep -c forwarding) = 2 ];"
                               "ip link show br0 | grep -q 'state UP'"));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    link_close(a.link);
    link_close(b.link);
    for (size_t i = 0; i < N_PACKET_SOCKETS; i++) {
        uv_close((uv_handle_t *)&sniffers[i], NULL);
        close(sniffer_fds[i]);
    }
    wire_stop_all();
    return 0;
}

static void hold(const struct node *node, bool is_confirmed)
{
    const struct ip both[] = {wire_ip(IPV4), wire_ip(IPV6)};

    link_confirm(node->link, is_confirmed ? CLOCK_NEVER_US : 0);
    link_hold(node->link, &both[0], "", (struct claim_terms){0});
    link_hold(node->link, &both[1], "", (struct claim_terms){0});
}

static void observe(struct node *node, uint64_t member_id, const char *text)
{
    const struct ping_order order = {
        .member_id = member_id, .address = wire_ip(text), .parent = ""};

    link_observe(node->link, &node->pinged[member_id], &order);
}

static uint64_t silence_ms(const struct node *node, uint64_t member_id)
{
    struct silence silence = {0};

    assert_true(link_get_silence(node->link, node->pinged[member_id], &silence));
    return silence.daemon_ms;
}

static bool neighbour_has(const char *text)
{
    return wire_holds(
        &lan, "[ $(ip neighbour | sed 's/ router//' | grep -cE '^(" IPV4 "|" IPV6 ") .*%s') = 2 ]",
        text);
}

static bool neighbour_finds(const char *mac)
{
    return neighbour_has(mac) ||
           !wire_holds(&lan, "for a in " IPV4 " " IPV6 "; do ip neighbour replace $a dev br0 use;"
                             "done");
}

/* The kernel otherwise waits 5 s before it checks a MAC address that it has from an announcement. */
static void make_neighbour_check_at_once(void)
{
    wire_do(&lan, "echo 0 | tee /proc/sys/net/ipv[46]/neigh/br0/delay_first_probe_time >/dev/null");
}

static void make_neighbour_forget(void)
{
    wire_do(&lan, "ip neighbour flush dev br0");
}

static void make_neighbour_believe(const char *mac, const char *state)
{
    wire_do(&lan,
            "for a in " IPV4 " " IPV6 "; do ip neighbour replace $a dev br0 lladdr %s nud %s; done",
            mac, state);
}

static void says_what_a_route_lacks(void **state)
{
    const struct ip own = wire_ip("2001:db8::a");
    const struct ip other = wire_ip("2001:db8::b");

    (void)state;
    assert_true(link_is_own_address(a.link, &own));
    assert_false(link_is_own_address(a.link, &other));
    assert_string_equal(check(&a, "192.0.2.0/28", "eth0"), "");
    assert_non_null(strstr(check(&a, "192.0.2.0/28", ""), "contains 192.0.2.0/28"));
    assert_non_null(strstr(check(&a, "198.18.0.0/15", ""), "contains 198.18.0.0/15"));
    assert_string_equal(check(&a, IPV4 "/28", "eth1"), "There is no interface eth1");
    assert_non_null(strstr(check(&a, IPV4 "/28", "enx00e04c680001.5"), "unset its vlan"));
    assert_non_null(strstr(check(&a, IPV4 "/28", "lo"), "not an Ethernet interface"));

    wire_do(&a.machine,
            "cd /proc/sys/net;"
            "echo 0 | tee ipv6/conf/all/forwarding ipv4/conf/eth0/forwarding >/dev/null");
    WIRE_WAIT(strstr(check(&a, IPV4 "/28", ""), "eth0 does not forward IPv4") != NULL);
    WIRE_WAIT(strstr(check(&a, IPV6 "/124", ""), "eth0 does not forward IPv6") != NULL);
    a.n_changes = 0;
    wire_do(&lan, "ip link set pa down");
    WIRE_WAIT(strstr(check(&a, IPV4 "/28", ""), "eth0 has no carrier") != NULL);
    assert_true(a.n_changes > 0);
    wire_do(&a.machine, "ip link set eth0 down");
    WIRE_WAIT(strstr(check(&a, IPV4 "/28", ""), "eth0 is down") != NULL);
}

static void answers_a_real_neighbour(void **state)
{
    const struct ip ipv6 = wire_ip(IPV6);

    (void)state;
    make_neighbour_check_at_once();
    /* A port now gets only the groups that it has joined. */
    wire_do(&lan, "ip link set br0 type bridge mcast_query_response_interval 1 mcast_querier 1");
    hold(&a, false);
    WIRE_WAIT(neighbour_finds(MAC_A " REACHABLE"));
    assert_true(wire_holds(&lan, "ip neighbour show " IPV6 " | grep -q router"));
    WIRE_WAIT(wire_holds(&lan, "bridge mdb | grep -q 'port pa grp ff02::1:ff00:80 '"));
    wire_do(&a.machine, "! ip address | grep -qE '" IPV4 "|" IPV6 "'");

    make_neighbour_believe(MAC_A, "probe"); /* It asks by unicast. */
    WIRE_WAIT(neighbour_has(MAC_A " REACHABLE"));

    wire_do(&lan, "cd /proc/sys/net/ipv6; echo 1 >conf/br0/accept_dad;"
                  "echo 200 >conf/br0/dad_transmits; ip address add " IPV6 "/128 dev br0");
    WIRE_WAIT(wire_holds(&lan, "ip address | grep -q dadfailed"));

    link_release(a.link, &ipv6);
    wire_do(&a.machine, "! ip maddress | grep -q ff02::1:ff00:80$");
}

static void the_confirmed_holder_wins(void **state)
{
    (void)state;
    hold(&a, false);
    WIRE_WAIT(neighbour_finds(MAC_A));
    hold(&b, true);
    WIRE_WAIT(a.n_yielded == 2 && neighbour_has(MAC_B));
    assert_int_equal(b.n_yielded, 0);
}

static void expect_a_to_yield_silently(void)
{
    WIRE_WAIT(a.n_yielded == 2);
    assert_int_equal(a.n_claims, 0);
    assert_int_equal(b.n_yielded, 0);
}

static void takes_nothing_back_when_the_carrier_returns(void **state)
{
    (void)state;
    hold(&a, false);
    WIRE_WAIT(neighbour_finds(MAC_A));
    wire_do(&lan, "ip link set pa down");
    WIRE_WAIT(!works(&a));
    hold(&b, true);
    WIRE_WAIT(b.n_claims >= 8); /* Its announcements are over. */
    a.n_claims = 0;
    wire_do(&lan, "ip link set pa up");
    expect_a_to_yield_silently();
}

static void takes_nothing_back_after_a_freeze(void **state)
{
    (void)state;
    hold(&a, false);
    WIRE_WAIT(neighbour_finds(MAC_A));
    a.machine.is_frozen = true;
    make_neighbour_forget();
    assert_false(neighbour_finds(MAC_A)); /* Its requests wait for A. */
    hold(&b, true);
    wire_run_for(700);
    a.n_claims = 0;
    a.machine.is_frozen = false;
    expect_a_to_yield_silently();
}

static void announces_again_when_a_partition_heals(void **state)
{
    (void)state;
    wire_do(&lan, "ip link set pa nomaster");
    observe(&a, 2, IPV4);
    hold(&b, true);
    WIRE_WAIT(b.n_claims >= 8);
    make_neighbour_believe(MAC_A, "stale");
    wire_do(&lan, "ip link set pa master br0");
    WIRE_WAIT(neighbour_has(MAC_B));
}

static void follows_its_interface(void **state)
{
    (void)state;
    make_neighbour_check_at_once();
    hold(&a, true);
    WIRE_WAIT(a.n_claims >= 8);

    wire_do(&a.machine, "ip link set eth0 down; ip address flush eth0; ip link set eth0 name new0");
    add_addresses(&a, "new0");
    WIRE_WAIT(a.n_claims >= 10 && neighbour_finds(MAC_A));

    wire_do(&a.machine, "ip link delete new0");
    plug_in(&a);
    make_neighbour_forget();
    WIRE_WAIT(neighbour_finds(MAC_A " REACHABLE"));
    assert_true(wire_holds(&lan, "ip neighbour show " IPV6 " | grep -q router"));

    wire_do(&a.machine, "ip address flush eth0; ip link add br1 address 02:00:00:00:01:0a type "
                        "bridge; ip link set eth0 master br1");
    add_addresses(&a, "br1");
    WIRE_WAIT(neighbour_has("02:00:00:00:01:0a"));
    make_neighbour_forget();
    WIRE_WAIT(neighbour_finds("02:00:00:00:01:0a REACHABLE"));
    assert_non_null(strstr(check(&a, IPV4 "/28", "eth0"), "is a port of a bridge"));
}

/* Sends from the switch to A, with a tag unless VLAN is 0. */
static void inject(const struct frame *frame, uint8_t vlan)
{
    const struct sockaddr_ll to = {.sll_family = AF_PACKET, .sll_ifindex = bridge_index};
    uint8_t data[FRAME_SIZE_MAX + 4];
    size_t size = frame_write(frame, data);

    if (vlan != 0) {
        memmove(data + 16, data + 12, size - 12);
        memcpy(data + 12, (uint8_t[]){0x81, 0, 0, vlan}, 4);
        size += 4;
    }
    assert_int_equal(sendto(sniffer_fds[0], data, size, 0, (const void *)&to, sizeof to), size);
}

static void ignores_other_vlans_and_its_own_frames(void **state)
{
    struct frame claim = {.kind = FRAME_CLAIM, .sender = {{2, 0, 0, 0, 0, 0x0a}}};

    (void)state;
    hold(&a, false);
    claim.address = wire_ip(IPV4);
    claim.is_private = true;
    claim.priority = PRIORITY_CONFIRMED;
    inject(&claim, 0);
    claim.sender.bytes[5] = 1;
    inject(&claim, 7);
    claim.address = wire_ip(IPV6);
    inject(&claim, 7);
    WIRE_WAIT(neighbour_finds(MAC_A));
    assert_int_equal(a.n_yielded, 0);
    inject(&claim, 0);
    WIRE_WAIT(a.n_yielded == 1);
}

static void counts_only_real_silence(void **state)
{
    struct frame noise = {.address = wire_ip("198.18.0.99"),
                          .sender = {{2, 0, 0, 0, 0, 1}},
                          .kind = FRAME_PING,
                          .is_private = true};
    struct silence silence;
    uint64_t silent_ms;

    (void)state;
    assert_false(link_get_silence(a.link, NULL, &silence));
    observe(&a, 4, IPV4);
    observe(&a, 6, IPV6);
    WIRE_WAIT(silence_ms(&a, 4) >= 200 && silence_ms(&a, 6) >= 200);
    hold(&b, false);
    WIRE_WAIT(silence_ms(&a, 4) == 0 && silence_ms(&a, 6) == 0);
    wire_run_for(0);
    a.n_pings_to_all = 0;
    link_observe(a.link, &a.pinged[4],
                 &(struct ping_order){
                     .member_id = 4, .address = wire_ip(IPV6), .parent = "", .is_next = true});
    wire_run_for(300);
    link_observe(a.link, &a.pinged[4],
                 &(struct ping_order){
                     .member_id = 4, .address = wire_ip(IPV4), .parent = "", .is_next = true});
    assert_int_equal(a.n_pings_to_all, 0);

    b.machine.is_frozen = true;
    WIRE_WAIT(silence_ms(&a, 4) >= 200 && silence_ms(&a, 6) >= 200);
    a.machine.is_frozen = true;
    silent_ms = silence_ms(&a, 4);
    wire_run_for(300);
    for (unsigned i = 0; i < 12000; i++) { /* They overflow the queue. */
        inject(&noise, 0);
    }
    a.machine.is_frozen = false;
    wire_run_for(0);
    assert_int_equal(silence_ms(&a, 4), silent_ms);

    b.machine.is_frozen = false;
    WIRE_WAIT(silence_ms(&a, 4) == 0 && silence_ms(&a, 6) == 0);
    pings_remove(a.pinged[6]);
    assert_int_equal(link_get_heard_us(a.link, 6), 0);
    wire_do(&lan, "ip link set pa down");
    WIRE_WAIT(!link_get_silence(a.link, a.pinged[4], &silence));
}

static void on_looked_up(struct lookup *lookup)
{
    lookup->done = NULL;
}

static struct lookup look_up(const struct node *node, const char *text)
{
    const struct ip address = wire_ip(text);
    struct lookup lookup = {.done = on_looked_up};

    link_look_up(node->link, &lookup, &address, "");
    WIRE_WAIT(lookup.done == NULL);
    return lookup;
}

static void finds_out_who_has_an_address(void **state)
{
    struct lookup lookup;

    (void)state;
    hold(&b, true);
    WIRE_WAIT(b.n_claims >= 8);
    lookup = look_up(&a, IPV6);
    assert_string_equal(lookup.interface, "eth0");
    assert_string_equal(lookup.own_mac, MAC_A);
    assert_false(lookup.is_answered);
    assert_int_equal(lookup.n_macs, 1);
    assert_string_equal(lookup.macs[0], MAC_B);
    lookup = look_up(&b, IPV4);
    assert_true(lookup.is_answered);
    assert_int_equal(lookup.n_macs, 0);
    assert_string_equal(look_up(&a, "192.0.2.1").interface, "");
}

static void acd(const struct node *node, const char *text, bool is_new)
{
    const struct ip address = wire_ip(text);

    link_start_acd(node->link, &address, "", is_new);
}

static bool reports(const struct node *node, const char *text, bool is_free, const char *conflict)
{
    const struct ip address = wire_ip(text);
    struct link_report report;

    link_inspect(node->link, &address, &report);
    return report.is_free == is_free && strcmp(report.conflict, conflict) == 0;
}

/* The switch answers ARP for every address, also to a probe. */
static void imitate_proxy(const struct frame *frame)
{
    if (frame->kind == FRAME_PROBE && frame->address.family == 4) {
        const struct frame answer = frame_answer(frame, &(struct mac){{2, 0, 0, 0, 0, 1}});

        inject(&answer, 0);
    }
}

static void a_proxy_is_no_conflict_but_for_its_own_address(void **state)
{
    (void)state;
    imitate = imitate_proxy;
    wire_do(&lan, "cd /proc/sys/net/ipv6; echo 0 >neigh/br0/proxy_delay;"
                  "echo 1 | tee conf/all/forwarding conf/br0/proxy_ndp >/dev/null;"
                  "ip neighbour add proxy " IPV6 " dev br0; ip link set lo up;"
                  "ip neighbour add 198.18.0.10 dev br0 lladdr " MAC_A);
    acd(&a, IPV4, true);
    acd(&a, IPV6, true);
    acd(&a, "198.18.0.1", true);
    assert_true(reports(&a, IPV4, false, ""));
    WIRE_WAIT(reports(&a, IPV4, true, "") && reports(&a, IPV6, true, "") &&
              reports(&a, "198.18.0.1", false, MAC_LAN));
    WIRE_WAIT(b.n_blocked >= 2);
}

static bool names_announcer(const char *text)
{
    inject(&(struct frame){.kind = FRAME_CLAIM,
                           .address = wire_ip(text),
                           .sender = {{2, 0, 0, 0, 0, 1}}},
           0);
    return reports(&a, text, true, MAC_LAN);
}

static void yields_to_no_foreign_machine(void **state)
{
    (void)state;
    acd(&a, IPV4, true);
    acd(&a, IPV6, true);
    WIRE_WAIT(reports(&a, IPV4, true, "") && reports(&a, IPV6, true, ""));
    hold(&a, false);
    WIRE_WAIT(neighbour_finds(MAC_A));
    WIRE_WAIT(names_announcer(IPV4) && names_announcer(IPV6));
    assert_int_equal(a.n_yielded, 0);
}

static void takes_no_daemon_for_a_foreign_machine(void **state)
{
    (void)state;
    hold(&b, false); /* A stale holder blocks nothing. */
    link_confirm(a.link, CLOCK_NEVER_US);
    acd(&a, IPV4, true);
    WIRE_WAIT(reports(&a, IPV4, true, ""));

    link_confirm(b.link, CLOCK_NEVER_US); /* A stale node leaves the matter to the challenges. */
    link_confirm(a.link, 0);
    acd(&a, IPV6, true);
    WIRE_WAIT(reports(&a, IPV6, true, ""));
}

static unsigned n_public_pings;
static unsigned n_public_pings_to_all;

/* A holder on a link that drops private frames. */
static void imitate_public_holder(const struct frame *frame)
{
    if (frame->kind == FRAME_PING) {
        const struct frame answer = frame_answer(frame, &(struct mac){{2, 0, 0, 0, 0, 1}});

        n_public_pings++;
        n_public_pings_to_all += !frame->is_unicast;
        inject(&answer, 0);
    }
}

static void hears_a_holder_that_gets_only_public_pings(void **state)
{
    (void)state;
    imitate = imitate_public_holder;
    observe(&a, 4, IPV4);
    observe(&a, 6, IPV6);
    WIRE_WAIT(link_get_heard_us(a.link, 4) != 0 && link_get_heard_us(a.link, 6) != 0);
    imitate = NULL;
    WIRE_WAIT(silence_ms(&a, 4) >= 200 && silence_ms(&a, 6) >= 200);
    imitate = imitate_public_holder;
    WIRE_WAIT(silence_ms(&a, 4) == 0 && silence_ms(&a, 6) == 0);

    /* The real holder appears. From now on the other machine doesn't hide its silence. */
    hold(&b, false);
    WIRE_WAIT(a.n_served >= 3);
    b.machine.is_frozen = true;
    WIRE_WAIT(silence_ms(&a, 4) >= 500 && silence_ms(&a, 6) >= 500);
    b.machine.is_frozen = false;
}

/* Only a ping to all makes such a holder announce its addresses, to which the stand-in yields. */
static void a_stand_in_pings_all_for_a_holder_without_private_frames(void **state)
{
    const struct ping_order order = {
        .member_id = 4, .address = wire_ip(IPV4), .parent = "", .is_taken = true};

    (void)state;
    n_public_pings = n_public_pings_to_all = 0;
    imitate = imitate_public_holder;
    link_observe(a.link, &a.pinged[4], &order);
    WIRE_WAIT(n_public_pings >= 5);
    assert_int_equal(n_public_pings_to_all, n_public_pings);
    observe(&a, 4, IPV4);
    WIRE_WAIT(n_public_pings > n_public_pings_to_all);
}

static bool is_behind(void)
{
    struct silence silence = {0};

    assert_true(link_get_silence(a.link, a.pinged[4], &silence));
    return silence.line.is_behind;
}

/* It was recovered, and this node has missed that. */
static void a_holder_with_another_history_has_newer_records(void **state)
{
    (void)state;
    link_set_speaker(a.link, &(struct speaker){.history = 1, .member_id = 1, .revision = 9});
    link_set_speaker(b.link, &(struct speaker){.history = 2, .member_id = 4, .revision = 1});
    assert_string_equal(check(&a, IPV4 "/32", ""), "");
    hold(&b, true);
    observe(&a, 4, IPV4);
    WIRE_WAIT(is_behind());
    link_set_speaker(b.link, &(struct speaker){.member_id = 4});
    WIRE_WAIT(!is_behind());
}

static void announces_thousands_of_addresses(void **state)
{
    struct ip both[] = {wire_ip("198.18.16.0"), wire_ip("2001:db8::1000")};

    (void)state;
    link_confirm(a.link, CLOCK_NEVER_US);
    for (unsigned i = 0; i < 2 * N_MANY; i++) {
        link_hold(a.link, &both[i % 2], "", (struct claim_terms){0});
        assert_true(ip_next(&both[i % 2], &both[i % 2]));
    }
    WIRE_WAIT(n_announced == 2 * N_MANY);
    wire_do(&a.machine, "[ $(grep -c ff0200000000000000000001ff001 /proc/net/igmp6) = %d ]",
            N_MANY);
    wire_do(&lan, "ip link set pa down");
    WIRE_WAIT(wire_holds(&a.machine, "! grep -q ff0200000000000000000001ff001 /proc/net/igmp6"));
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(says_what_a_route_lacks),
        TEST(answers_a_real_neighbour),
        TEST(the_confirmed_holder_wins),
        TEST(takes_nothing_back_when_the_carrier_returns),
        TEST(takes_nothing_back_after_a_freeze),
        TEST(announces_again_when_a_partition_heals),
        TEST(follows_its_interface),
        TEST(ignores_other_vlans_and_its_own_frames),
        TEST(counts_only_real_silence),
        TEST(finds_out_who_has_an_address),
        TEST(a_proxy_is_no_conflict_but_for_its_own_address),
        TEST(yields_to_no_foreign_machine),
        TEST(takes_no_daemon_for_a_foreign_machine),
        TEST(hears_a_holder_that_gets_only_public_pings),
        TEST(a_stand_in_pings_all_for_a_holder_without_private_frames),
        TEST(a_holder_with_another_history_has_newer_records),
        TEST(announces_thousands_of_addresses),
    };

    wire_isolate();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
