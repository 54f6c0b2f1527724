/* Loads rules into a network namespace, reads them back, and judges one connection: from a client on
 * eth0 to 192.0.2.80:80, translated to 10.0.1.4:8080 on eth1. */
#include "test/lib/cmocka_all.h"
#include "test/unit/traffic/forwarding_fixture.h"
#include "traffic/dataplane/firewall/firewall.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#define PASSES      FIREWALL_PASSES
#define DENIES_SOME FIREWALL_DENIES_SOME
#define ADMITS_SOME FIREWALL_ADMITS_SOME
#define MAY_BLOCK   FIREWALL_MAY_BLOCK
#define BLOCKS      FIREWALL_BLOCKS

#define CHAIN(hook, rest) "chain c { type filter hook " hook "; " rest "; }; "
#define OPEN(rules)       CHAIN("forward priority 0", rules)
#define CLOSED(rules)     OPEN("policy drop; " rules)

#define N_OF(array) (sizeof(array) / sizeof((array)[0]))

struct example {
    const char *rules;
    enum firewall_effect request;
    enum firewall_effect answer;
};

static struct firewall_way way;

static void choose_way(int family)
{
    way = (struct firewall_way){.family = family,
                                .protocol = IPPROTO_TCP,
                                .listen_port = 80,
                                .target_port = 8080,
                                .front = {2, "eth0"},
                                .back = {3, "eth1"}};
    assert_true(ip_parse(family == 4 ? "192.0.2.80" : "2001:db8::80", &way.listen));
    assert_true(ip_parse(family == 4 ? "10.0.1.4" : "2001:db8:1::4", &way.target));
}

static struct firewall_verdict judge(bool is_answer)
{
    struct error error = ERROR_INIT;
    struct firewall firewall = {0};
    struct firewall_verdict verdict;

    assert_int_equal(firewall_read(&firewall, false, &error), ERROR_NONE);
    firewall_judge(&firewall, &way, is_answer, &verdict);
    firewall_close(&firewall);
    return verdict;
}

static void expect(const char *command, const struct example *example)
{
    enum firewall_effect request;
    enum firewall_effect answer;

    assert_true(lan_run(NODE, command));
    request = judge(false).effect;
    answer = judge(true).effect;
    if (request != example->request || answer != example->answer) {
        fail_msg("%s: the effects are %d and %d", command, request, answer);
    }
}

static void expect_of_nft(const struct example *examples, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        char command[1000];

        snprintf(command, sizeof(command), "nft 'flush ruleset; table inet t { %s }'",
                 examples[i].rules);
        expect(command, &examples[i]);
    }
}

static int set_up(void **state)
{
    (void)state;
    choose_way(4);
    return lan_run(NODE, "nft flush ruleset") ? 0 : -1;
}

static void rules_of_nftables_are_followed(void **state)
{
    static const struct example examples[] = {
        {CLOSED("counter"), BLOCKS, BLOCKS},
        {"flags dormant; " CLOSED("counter"), PASSES, PASSES},
        {OPEN("log reject"), BLOCKS, BLOCKS},
        {CLOSED("ct status dnat accept"), PASSES, PASSES},
        {CLOSED("ct state established,related accept; icmp type echo-request accept"), BLOCKS,
         PASSES},
        {CLOSED("ct state vmap { new : accept, invalid : drop }"), PASSES, BLOCKS},
        {CLOSED("ip daddr 10.0.0.0/23 tcp dport { 22, 8000-8080 } accept"), PASSES, BLOCKS},
        {CLOSED("tcp dport { 80, 8081-65535 } accept; udp dport 8080 accept"), BLOCKS, PASSES},
        {CLOSED("tcp dport > 8080 drop; tcp dport != 1-1023 accept"), PASSES, BLOCKS},
        {CLOSED("ct original ip daddr 192.0.2.80 accept"), PASSES, PASSES},
        {CLOSED("iifname \"eth*\" oifname { \"eth1\", \"lo\" } accept"), PASSES, BLOCKS},
        {"chain a { return; drop; }; chain b { goto a; accept; }; " CLOSED("jump b"), BLOCKS,
         BLOCKS},
        {"chain a { ct status dnat accept; }; " CLOSED("iifname vmap { \"eth0\" : jump a }"),
         PASSES, BLOCKS},
        {OPEN("ip saddr 192.0.2.100 drop"), DENIES_SOME, PASSES},
        {OPEN("ct state new limit rate over 5/second drop"), DENIES_SOME, PASSES},
        {"set s { type ipv4_addr; }; " OPEN("ct state new ip saddr != @s drop"), ADMITS_SOME,
         PASSES},
        {"set s { type inet_service; }; " OPEN("tcp dport @s drop"), MAY_BLOCK, MAY_BLOCK},
        {CLOSED("meta mark 1 accept"), MAY_BLOCK, MAY_BLOCK},
        {CHAIN("input priority 0", "policy drop"), PASSES, PASSES},
        {CHAIN("prerouting priority raw", "ip daddr 192.0.2.80 drop"), BLOCKS, DENIES_SOME},
        {CHAIN("prerouting priority raw", "tcp dport 80 notrack"), BLOCKS, PASSES},
        {CHAIN("prerouting priority 0", "tcp dport 80 drop"), PASSES, PASSES},
        {CHAIN("postrouting priority 0", "oifname eth0 drop"), PASSES, BLOCKS},
    };

    (void)state;
    expect_of_nft(examples, N_OF(examples));
}

#define NAT(PRIORITY, RULES)                                                                       \
    "chain c { type nat hook prerouting priority " PRIORITY "; " RULES "; };"

static void only_an_early_chain_of_nat_takes_a_port(void **state)
{
    static const struct {
        const char *rules;
        enum foreign_nat expected;
    } examples[] = {
        {NAT("-111", "tcp dport 80 dnat ip to 172.17.0.2"), FOREIGN_NAT_CERTAIN},
        {"chain a { tcp dport 80 redirect; }; " NAT("-150", "jump a"), FOREIGN_NAT_CERTAIN},
        {NAT("-110", "tcp dport 80 dnat ip to 172.17.0.2"), FOREIGN_NAT_PROBABLE},
        {NAT("-111", "meta mark 1 dnat ip to 172.17.0.2"), FOREIGN_NAT_POSSIBLE},
        {NAT("-111", "ip saddr 192.0.2.100 dnat ip to 172.17.0.2"), FOREIGN_NAT_POSSIBLE},
        {NAT("-109", "tcp dport 80 dnat ip to 172.17.0.2"), FOREIGN_NAT_NONE},
        {NAT("-111", "tcp dport 8080 dnat ip to 172.17.0.2"), FOREIGN_NAT_NONE},
        {NAT("-111", "ip daddr 192.0.2.80 accept; redirect"), FOREIGN_NAT_NONE},
        {NAT("-111", "tcp dport 80 drop"), FOREIGN_NAT_NONE},
    };

    (void)state;
    for (size_t i = 0; i < N_OF(examples); i++) {
        struct error error = ERROR_INIT;
        struct firewall firewall = {0};
        char chain[FIREWALL_LABEL_SIZE] = "";

        expect_of_nft(&(struct example){examples[i].rules, PASSES, PASSES}, 1);
        assert_int_equal(firewall_read(&firewall, false, &error), ERROR_NONE);
        assert_int_equal(firewall_find_foreign_nat(&firewall, &way, chain), examples[i].expected);
        assert_string_equal(chain, examples[i].expected == FOREIGN_NAT_NONE ? "" : "inet t c");
        firewall_close(&firewall);
    }
}

static void a_local_target_meets_input_and_output(void **state)
{
    static const struct example examples[] = {
        {CLOSED("counter"), PASSES, PASSES},
        {CHAIN("input priority 0", "policy drop; iif lo accept; tcp dport 80 accept"), BLOCKS,
         PASSES},
        {CHAIN("input priority 0", "policy drop; fib daddr type local tcp dport 8080 accept"),
         PASSES, PASSES},
        {CHAIN("output priority 0", "policy drop; ct state new accept"), PASSES, BLOCKS},
    };

    (void)state;
    way.is_local = true;
    expect_of_nft(examples, N_OF(examples));
}

static void a_floating_address_needs_no_translation_or_tracking(void **state)
{
#define INPUT(rules)   CHAIN("input priority 0", "policy drop; " rules)
#define UNTRACK(rules) "chain r { type filter hook prerouting priority raw; " rules "; }; "
    static const struct example examples[] = {
        {INPUT("ct status dnat accept; ct state established,untracked accept"), BLOCKS, PASSES},
        {INPUT("ip daddr 192.0.2.80 tcp dport 80 ct state new accept"), PASSES, PASSES},
        {UNTRACK("tcp dport 80 notrack"), PASSES, PASSES},
        {UNTRACK("tcp dport 80 notrack accept") INPUT("ct state untracked accept"), MAY_BLOCK,
         PASSES},
        {UNTRACK("udp dport 53 notrack") INPUT("ct state established accept"), BLOCKS, PASSES},
    };

    (void)state;
    way.is_local = way.is_floating = true;
    way.target = way.listen;
    way.target_port = way.listen_port;
    expect_of_nft(examples, N_OF(examples));
}

static void ingress_concerns_its_devices(void **state)
{
    static const struct example examples[] = {
        {"nft 'table netdev t { " CHAIN("ingress device eth0 priority 0", "tcp dport 80 drop") "}'",
         BLOCKS, PASSES},
        {"nft 'flush ruleset; table netdev t { " CHAIN("ingress devices = { lo, eth0 } priority 0",
                                                       "ip daddr 192.0.2.80 drop") "}'",
         BLOCKS, PASSES},
        {"nft 'flush ruleset; table inet t { " CHAIN("ingress device lo priority 0",
                                                     "policy drop") "}'",
         PASSES, PASSES},
    };

    (void)state;
    for (size_t i = 0; i < N_OF(examples); i++) {
        expect(examples[i].rules, &examples[i]);
    }
}

static void a_mark_can_single_out_clients(void **state)
{
    (void)state;
    assert_true(lan_run(NODE, "nft 'table inet t { " OPEN("meta mark 1 drop") "}'"));
    assert_false(judge(false).is_selective);
    assert_true(lan_run(NODE, "nft insert rule inet t c ip saddr 192.0.2.100 meta mark set 1"));
    assert_true(judge(false).is_selective);
}

static bool is_outside_ten(void *data, const struct ip *first, const struct ip *last)
{
    (void)data;
    return first->bytes[0] != 10 || last->bytes[0] != 10;
}

static void a_subnet_without_clients_admits_none(void **state)
{
    (void)state;
    assert_true(lan_run(NODE, "nft 'table inet t { " CLOSED("ip saddr 10.88.0.0/17 accept") "}'"));
    assert_int_equal(judge(false).effect, ADMITS_SOME);
    way.may_be_client = is_outside_ten;
    assert_int_equal(judge(false).effect, BLOCKS);
}

static void answers_may_have_two_ways(void **state)
{
    (void)state;
    assert_true(lan_run(NODE, "nft 'table inet t { " OPEN("iifname eth1 drop") "}'"));
    assert_int_equal(judge(true).effect, BLOCKS);
    way.may_answer_at_front = true;
    assert_int_equal(judge(true).effect, MAY_BLOCK);
}

static void a_jump_beyond_the_limit_is_not_understood(void **state)
{
    (void)state;
    assert_true(lan_run(NODE, "(echo 'table inet t {'; for i in $(seq 2100); do"
                              " echo \"chain c$i { counter; }\"; done;"
                              " echo 'chain c { type filter hook forward priority 0; policy drop';"
                              " seq -f 'jump c%g' 2047; echo '}; }') | nft -f -"));
    assert_int_equal(judge(false).effect, BLOCKS);
    assert_true(lan_run(NODE, "nft add rule inet t c jump c2048"));
    assert_int_equal(judge(false).effect, MAY_BLOCK);
}

static void expect_of_iptables(const char *program, const char *label)
{
    static const struct example examples[] = {
        {"-A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", BLOCKS, PASSES},
        {"-A FORWARD -j own\n-A own -m conntrack --ctstate DNAT -m comment --comment x -j ACCEPT",
         PASSES, PASSES},
        {"-A FORWARD\n-A FORWARD -g own\n-A FORWARD -j ACCEPT\n-A own -j LOG", BLOCKS, BLOCKS},
        {"-A FORWARD -i eth+ ! -o eth0 -p tcp --syn --dport 8000:8080 -j ACCEPT", PASSES, BLOCKS},
        {"-A FORWARD -p tcp -m multiport --sports 22,8079:8081 -j ACCEPT", BLOCKS, PASSES},
        {"-A FORWARD -m state --state NEW -j REJECT\n-A FORWARD -j ACCEPT", BLOCKS, PASSES},
        {"-A FORWARD -m addrtype ! --dst-type LOCAL -j ACCEPT", PASSES, PASSES},
        {"-A FORWARD -m recent --rcheck -j DROP\n-A FORWARD -j ACCEPT", DENIES_SOME, DENIES_SOME},
        {"-A FORWARD -m mark --mark 1 -j ACCEPT", MAY_BLOCK, MAY_BLOCK},
        {"-A FORWARD -m conntrack --ctstate DNAT --ctorigdst $listen -j ACCEPT", PASSES, PASSES},
        {"-A FORWARD -m conntrack --ctstate DNAT --ctorigdst $target -j ACCEPT", BLOCKS, BLOCKS},
        {"-A FORWARD -s $target -j ACCEPT", ADMITS_SOME, PASSES},
        {"-A FORWARD -p udp -j ACCEPT\n-A FORWARD -i docker0 -j ACCEPT", BLOCKS, BLOCKS},
    };
    char listen[IP_TEXT_SIZE];
    char target[IP_TEXT_SIZE];
    char command[1000];

    ip_format(&way.listen, listen);
    ip_format(&way.target, target);
    for (size_t i = 0; i < N_OF(examples); i++) {
        snprintf(
            command, sizeof(command),
            "listen=%s target=%s; echo \"*filter\n:FORWARD DROP [0:0]\n:own - [0:0]\n%s\nCOMMIT\" |"
            " XTABLES_LOCKFILE=/dev/null %s-restore",
            listen, target, examples[i].rules, program);
        expect(command, &examples[i]);
    }
    assert_string_equal(judge(false).chain, label);
    choose_way(way.family == 4 ? 6 : 4);
    assert_int_equal(judge(false).effect, PASSES);
    snprintf(command, sizeof(command), "XTABLES_LOCKFILE=/dev/null %s -P FORWARD ACCEPT", program);
    assert_true(lan_run(NODE, command));
}

/* Each call changes the family. */
static void a_published_port_of_a_floating_address_meets_no_input_chain(void **state)
{
    static const struct example examples[] = {
        {"! -i docker0 -p tcp --dport 80", PASSES, PASSES},
        {"-d 192.0.2.80 -p tcp --dport 80", PASSES, PASSES},
        {"-d 127.0.0.1 -p tcp --dport 80", BLOCKS, BLOCKS},
        {"-p tcp --dport 81", BLOCKS, BLOCKS},
    };

    (void)state;
    way.is_local = way.is_floating = true;
    assert_true(lan_run(NODE, "iptables-nft -P INPUT DROP && iptables-nft -P OUTPUT DROP && "
                              "iptables-nft -t nat -N DOCKER && "
                              "iptables-nft -t nat -A DOCKER -i docker0 -j RETURN && "
                              "iptables-nft -t nat -A DOCKER"));
    for (size_t i = 0; i < N_OF(examples); i++) {
        char command[200];

        snprintf(command, sizeof(command),
                 "iptables-nft -t nat -R DOCKER 2 %s -j DNAT --to 172.17.0.2", examples[i].rules);
        expect(command, &examples[i]);
    }
}

static void rules_of_iptables_are_followed(void **state)
{
    (void)state;
    expect_of_iptables("iptables-nft", "ip filter FORWARD");
    expect_of_iptables("ip6tables-nft", "ip6 filter FORWARD");
    expect_of_iptables("iptables-legacy", "iptables-legacy filter FORWARD");
    expect_of_iptables("ip6tables-legacy", "ip6tables-legacy filter FORWARD");
}

static void only_a_chain_before_lbstates_filters_early(void **state)
{
#define NFT(hook, rest) "nft 'flush ruleset; table inet t { " CHAIN(hook, rest) "}'"
    static const struct {
        const char *command;
        bool is_early;
    } examples[] = {
        {NFT("prerouting priority raw", "ip saddr 192.0.2.7 drop"), true},
        {NFT("prerouting priority -199", "policy drop"), true},
        {NFT("prerouting priority -198", "policy drop"), false},
        {NFT("prerouting priority raw", "counter"), false},
        {NFT("output priority raw", "policy drop"), false},
        {"iptables-legacy -t raw -A PREROUTING -s 192.0.2.7 -j DROP", true},
        {"iptables-legacy -t raw -F", false},
    };

    (void)state;
    for (size_t i = 0; i < N_OF(examples); i++) {
        struct error error = ERROR_INIT;
        struct firewall firewall = {0};

        assert_true(lan_run(NODE, examples[i].command));
        assert_int_equal(firewall_read(&firewall, false, &error), ERROR_NONE);
        if (firewall_filters_early(&firewall) != examples[i].is_early) {
            fail_msg("%s", examples[i].command);
        }
        firewall_close(&firewall);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(rules_of_nftables_are_followed, set_up),
        cmocka_unit_test_setup(only_an_early_chain_of_nat_takes_a_port, set_up),
        cmocka_unit_test_setup(a_local_target_meets_input_and_output, set_up),
        cmocka_unit_test_setup(a_floating_address_needs_no_translation_or_tracking, set_up),
        cmocka_unit_test_setup(ingress_concerns_its_devices, set_up),
        cmocka_unit_test_setup(a_mark_can_single_out_clients, set_up),
        cmocka_unit_test_setup(a_subnet_without_clients_admits_none, set_up),
        cmocka_unit_test_setup(answers_may_have_two_ways, set_up),
        cmocka_unit_test_setup(a_jump_beyond_the_limit_is_not_understood, set_up),
        cmocka_unit_test_setup(a_published_port_of_a_floating_address_meets_no_input_chain, set_up),
        cmocka_unit_test_setup(rules_of_iptables_are_followed, set_up),
        cmocka_unit_test_setup(only_a_chain_before_lbstates_filters_early, set_up),
    };

    if (!lan_start()) {
        return 77;
    }
    return cmocka_run_group_tests_name("firewall", tests, NULL, NULL);
}
