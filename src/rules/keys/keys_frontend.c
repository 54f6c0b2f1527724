/* The keys of load balancers, forwards and floating addresses. */
#include "rules/keys/balance_config.h"
#include "rules/keys/allow.h"
#include "rules/keys/check_value.h"
#include "rules/keys/client_ports.h"
#include "rules/keys/close_offline.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/keep_connections.h"
#include "rules/keys/local_checks.h"
#include "rules/keys/keys.h"
#include "rules/keys/mode.h"
#include "rules/keys/react.h"
#include "rules/keys/self_test.h"
#include "rules/keys/source.h"
#include "rules/keys/source_pool.h"
#include "rules/keys/staged.h"
#include "rules/keys/ties.h"
#include "rules/keys/udp_timeout.h"

#define OF_TRANSLATED (OF_LOAD_BALANCER | OF_FORWARD)
#define OF_CHECKED    (OF_LOAD_BALANCER | OF_FLOATING)

/* The methods of HAProxy, keepalived and nginx. */
static const struct key_hint balance_hints[] = {
    {"leastconn least_conn lc wlc sed nq", "Use \"least-connections\""},
    {"roundrobin round-robin static-rr rr wrr",
     "Use \"random\", which also spreads the connections by the backends' weights"},
    {"first fo", "Use \"single\" to send all clients to one backend"},
    {"source ip_hash sh mh",
     "Set " AFFINITY_KEY "=true instead, so that the client's address chooses the backend"},
    {0},
};

static const struct key_hint staged_hints[] = {
    {"false no off 0", "Run `lbctl take-over`, or unset the key, to have the VIP served"},
    {0},
};

/* The keys with .values are checked with their whole record, which has its own messages. */
const struct config_rule keys_of_traffic[] = {
    {MODE_KEY, OF_LOAD_BALANCER, .words = "nat direct", .fallback = "nat",
     .meaning = "How packets reach the backends: by NAT, or by direct server return (DSR), where "
                "backends answer the clients themselves."},
    {"target_address", OF_FORWARD, .values = "an IP address",
     .default_note = "those ports aren't forwarded",
     .meaning = "The host that gets all ports which the forward doesn't list (one-to-one NAT)."},
    {SOURCE_KEY, OF_TRANSLATED, .words = SOURCE_WORDS, .default_note = "that of the network",
     .meaning = "The source address that backends see: the VIP (listen), the active node's address "
                "(node), or the client's address without SNAT (client)."},
    {SOURCE_PRESERVE_KEY, OF_TRANSLATED, KEY_BOOL, .has_bare_message = true,
     .meaning = "Lets backends see the client's address; this is an older form of "
                "traffic.source=client, and the two keys must agree."},
    {SOURCE_POOL_KEY, OF_LOAD_BALANCER,
     .values = "up to " KEY_TEXT(SOURCE_POOL_MAX) " addresses from the routes of its lan network, "
                                                  "with commas",
     .meaning = "Further source addresses for SNAT (a SNAT pool), each with source ports of its "
                "own."},
    {BALANCE_KEY, OF_LOAD_BALANCER, .words = BALANCE_WORDS, .hints = balance_hints,
     .fallback = "random",
     .meaning =
         "How a backend is chosen: at random by weight (random), one backend for all clients "
         "(single), or preferring backends with few open connections (least-connections)."},
    {SLOW_START_KEY, OF_LOAD_BALANCER, KEY_RANGE, .low = 1, .high = SLOW_START_MAX_S,
     .unit = "seconds", .default_note = "the full weight at once",
     .meaning = "The seconds over which a backend that has come back rises to its full weight."},
    {AFFINITY_KEY, OF_LOAD_BALANCER, KEY_BOOL, .has_bare_message = true, .fallback = "false",
     .default_note = "true with " AFFINITY_TIMEOUT_KEY,
     .meaning = "Sends all connections from one client address to the same backend (source "
                "persistence), while the backends stay the same."},
    {AFFINITY_TIMEOUT_KEY, OF_LOAD_BALANCER, KEY_RANGE, .low = 1, .high = AFFINITY_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "no client is remembered",
     .meaning = "The seconds for which a client keeps its backend (a persistence timeout), even if "
                "other backends come or go."},
    {CLOSE_OFFLINE_KEY, OF_LOAD_BALANCER, KEY_BOOL, .words = CLOSE_OFFLINE_DEAD,
     .fallback = "false",
     .meaning = "The value true resets the connections of offline backends and of backup servers "
                "that are no longer needed; the value dead resets only those of a backend that "
                "times out or refuses while another backend works."},
    {KEEP_CONNECTIONS_KEY, OF_TRANSLATED, KEY_BOOL, .fallback = "true",
     .meaning = "Copies the open NAT connections to the other nodes (connection synchronisation), "
                "so that they go on when the VIP moves; DSR doesn't need this key."},
    {IDLE_TIMEOUT_KEY, OF_TRANSLATED, KEY_RANGE, .low = 1, .high = IDLE_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "5 days for TCP, and up to 120 s for UDP",
     .meaning = "The seconds without a packet after which a TCP connection or UDP flow ends; the "
                "value is rounded up, and DSR doesn't allow the key."},
    {UDP_TIMEOUT_KEY, OF_TRANSLATED, KEY_RANGE, .low = 1, .high = IDLE_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "30 s for a single exchange, and 6 s on port 53",
     .meaning = "The seconds without a packet after which any UDP flow ends, even after a single "
                "exchange; the value is rounded up, and overrides " IDLE_TIMEOUT_KEY "."},
    {ALLOW_KEY, OF_TRANSLATED,
     .values = "up to " KEY_TEXT(ALLOW_SUBNETS_MAX) " subnets and addresses, with commas",
     .default_note = "all clients",
     .meaning = "The clients that are served (an ACL); the others are refused."},
    {OTHER_PORTS_KEY, OF_LOAD_BALANCER, .words = "closed " OTHER_PORTS_NODE, .fallback = "closed",
     .meaning =
         "What happens at the VIP's ports that aren't balanced: clients are refused (closed), or "
         "reach the active node's own services (node); DSR and BGP allow only closed."},
    {PREFIX_LENGTH_KEY, OF_FRONTENDS,
     .values = KEY_TEXT(PREFIX_LENGTH_MIN_V4) " to 32 for IPv4, " KEY_TEXT(
         PREFIX_LENGTH_MIN_V6) " to 128 for IPv6",
     .default_note = "no route",
     .meaning = "The prefix length of the VIP's subnet; the active node adds a direct route to "
                "that subnet, except with BGP."},
    {CLIENT_PORTS_KEY, OF_FLOATING, KEY_CLIENT_PORTS,
     .default_note = "the port of the health check",
     .meaning = "The ports that clients use, which the self-test tries and each node's firewall "
                "must admit."},
    {LOCAL_CHECKS_KEY, OF_CHECKED, KEY_LOCAL_CHECKS,
     .meaning = "Programs that must succeed on a node before it gets the VIP (track scripts); a "
                "load balancer needs traffic.other_ports=node."},
    {TIES_PREFER_KEY, OF_FRONTENDS,
     .values = "up to " KEY_TEXT(TIES_PREFERRED_MAX) " names of members, with commas",
     .default_note = "any member",
     .meaning = "The members that should be the VIP's active node (its holder), in the order of "
                "their priority, with preemption."},
    {TIES_WITH_KEY, OF_FRONTENDS, .values = "a listen address of any network",
     .meaning = "Another VIP that has the same active node as this VIP, as in a VRRP sync group."},
    {STAGED_KEY, OF_FRONTENDS, .words = "true yield", .hints = staged_hints,
     .default_note = "the VIP is served",
     .meaning = "Leaves the VIP to another program, such as keepalived: lbstate only runs the "
                "checks (true), or also serves the VIP whenever no other program has it (yield)."},
    {WITHDRAW_KEY, OF_LOAD_BALANCER, KEY_BOOL, .default_note = "that of the network",
     .meaning = "Withdraws the VIP's BGP route while no port has a usable backend."},
    {REACT_KEY, OF_LOAD_BALANCER, KEY_BOOL, .default_note = "that of the network",
     .meaning = "With health checks, diverts a backend whose real clients fail, and moves the VIP "
                "once if they fail on all backends."},
    {SELF_TEST_KEY, OF_CHECKED, KEY_BOOL, .default_note = "that of the network",
     .meaning = "Lets another member connect to the VIP as a client, so that the status reports a "
                "VIP that clients can't reach."},
    {WATCH_CLIENTS_KEY, OF_CHECKED, KEY_BOOL,
     .default_note = "that of the network, or else that of traffic.self_test",
     .meaning = "Lets the active node passively watch whether real clients are served."},
    {0},
};

const struct config_rule keys_of_checks[] = {
    {"healthcheck", OF_LOAD_BALANCER, KEY_BOOL, .has_bare_message = true, .fallback = "false",
     .default_note = "true with DSR",
     .meaning = "Switches the health checks on: an offline backend gets no new connections."},
    {"healthcheck", OF_FLOATING, KEY_BOOL, .fallback = "false",
     .meaning = "Switches the health check on: only a node whose own service passes gets the VIP."},
    {"healthcheck.type", OF_CHECKED, .words = "tcp http https udp dns",
     .default_note = "the port's protocol; http for a TCP port with healthcheck.http_path",
     .meaning = "The protocol of the probes."},
    {"healthcheck.port", OF_LOAD_BALANCER, KEY_PORT,
     .default_note = "the backend's port, or the first port of a range",
     .meaning = "The port of the backends that is probed."},
    {"healthcheck.port", OF_FLOATING, KEY_PORT,
     .meaning = "The port of the service on the nodes, which the health check needs."},
    {"healthcheck.interval", OF_CHECKED, KEY_UINT32, .required = true, .has_bare_message = true,
     .unit = "seconds", .fallback = "2",
     .default_note = "10 on an OVN network, or if failure_count or success_count is set",
     .meaning = "The seconds between two probes."},
    {"healthcheck.timeout", OF_CHECKED, KEY_UINT32, .required = true, .has_bare_message = true,
     .unit = "seconds", .fallback = "30",
     .default_note =
         "on a lan network with an interval up to 3 s, a backend counts as slow after 3 s",
     .meaning = "The seconds after which a probe has failed."},
    {"healthcheck.failure_count", OF_CHECKED, KEY_UINT32, .required = true,
     .has_bare_message = true, .fallback = "3",
     .meaning = "The failed probes in a row that take a backend offline (fall)."},
    {"healthcheck.success_count", OF_CHECKED, KEY_UINT32, .required = true,
     .has_bare_message = true, .fallback = "3",
     .meaning = "The passed probes in a row that bring a backend online again (rise)."},
    {"healthcheck.initial", OF_LOAD_BALANCER, .words = "online offline", .fallback = "online",
     .meaning = "The status of a new backend; an offline one gets no connections before it has "
                "passed a probe."},
    {"healthcheck.initial", OF_FLOATING, .words = "offline", .fallback = "offline",
     .meaning = "A node never takes the VIP before its service has passed a probe."},
    {"healthcheck.second_try", OF_CHECKED, KEY_BOOL, .fallback = "true",
     .meaning = "Gives a TCP client another backend if the first refuses or is silent "
                "(redispatch); it has no effect on a floating address."},
    {"healthcheck.role", OF_CHECKED, KEY_BOOL, .fallback = "false",
     .meaning = "Makes the check ask for a role, such as primary: a backend with another answer "
                "gets no clients, but isn't reported as a problem."},
    {"healthcheck.http_path", OF_CHECKED, KEY_HTTP_PATH, .check_types = "http https",
     .has_bare_message = true, .fallback = CHECK_PATH_DEFAULT,
     .meaning = "The path that an http or https probe asks for."},
    {"healthcheck.http_host", OF_CHECKED, KEY_HOST, .check_types = "http https",
     .default_note = "the backend's address and port",
     .meaning = "The Host header of an http or https probe, and the name that TLS asks for (SNI)."},
    {"healthcheck.http_status", OF_CHECKED, KEY_STATUSES, .check_types = "http https",
     .fallback = CHECK_STATUSES_DEFAULT,
     .meaning = "The statuses with which an http or https probe passes."},
    {"healthcheck.tls_ca", OF_CHECKED, KEY_CA, .check_types = "https",
     .default_note = "any certificate passes",
     .meaning = "The certificates that an https probe trusts."},
    {"healthcheck.send", OF_CHECKED, KEY_BYTES, .check_types = "tcp udp", .default_note = "nothing",
     .meaning = "The bytes that a tcp or udp probe sends."},
    {"healthcheck.expect", OF_CHECKED, KEY_BYTES,
     .meaning = "The bytes that the response to a probe must contain."},
    {"healthcheck.dns_name", OF_CHECKED, KEY_DNS_NAME, .check_types = "dns",
     .default_note = "the root zone", .meaning = "The name whose A record a dns probe asks for."},
    {0},
};
