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
#include "rules/keys/port_reuse.h"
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
     .meaning = "The host that receives the traffic for every port that the forward doesn't list "
                "(one-to-one NAT)."},
    {SOURCE_KEY, OF_TRANSLATED, .words = SOURCE_WORDS, .default_note = "the network's value",
     .meaning = "The source address that backends see: the VIP (listen), the active node's address "
                "(node), or the client's address without SNAT (client)."},
    {SOURCE_PRESERVE_KEY, OF_TRANSLATED, KEY_BOOL, .has_bare_message = true,
     .meaning = "An older form of traffic.source=client, which lets backends see the client's "
                "address; if both keys are set, they must agree."},
    {SOURCE_POOL_KEY, OF_LOAD_BALANCER,
     .values = "up to " KEY_TEXT(
         SOURCE_POOL_MAX) " addresses from its lan network's address pool, with commas",
     .meaning =
         "Additional source addresses for SNAT (a SNAT pool), which provide more source ports."},
    {PORT_REUSE_KEY, OF_TRANSLATED, KEY_BOOL, .fallback = "true",
     .meaning = "Above 500 TCP connections a second, reuses the source ports of closed connections "
                "after 5 s instead of 63 s; for that, lbstate chooses the ports and removes the "
                "clients' TCP timestamps."},
    {BALANCE_KEY, OF_LOAD_BALANCER, .words = BALANCE_WORDS, .hints = balance_hints,
     .fallback = "random",
     .meaning =
         "How a backend is chosen: at random by weight (random), one backend for all clients "
         "(single), or preferring backends with few open connections (least-connections)."},
    {SLOW_START_KEY, OF_LOAD_BALANCER, KEY_RANGE, .low = 1, .high = SLOW_START_MAX_S,
     .unit = "seconds", .default_note = "the full weight at once",
     .meaning = "The seconds that a recovered or added backend takes to reach its full weight."},
    {AFFINITY_KEY, OF_LOAD_BALANCER, KEY_BOOL, .has_bare_message = true, .fallback = "false",
     .default_note = "true with " AFFINITY_TIMEOUT_KEY,
     .meaning = "Sends all connections from one client address to the same backend (source "
                "persistence), as long as the set of backends doesn't change."},
    {AFFINITY_TIMEOUT_KEY, OF_LOAD_BALANCER, KEY_RANGE, .low = 1, .high = AFFINITY_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "no client is remembered",
     .meaning = "The seconds for which a client keeps its backend (a persistence timeout), even if "
                "other backends come or go."},
    {CLOSE_OFFLINE_KEY, OF_LOAD_BALANCER, KEY_BOOL, .words = CLOSE_OFFLINE_DEAD,
     .fallback = "false",
     .meaning = "With true, lbstate resets the open connections of an offline backend, and of a "
                "backup server that is no longer needed; with dead, it resets them only if a "
                "backend refuses or ignores its health checks while another backend works."},
    {KEEP_CONNECTIONS_KEY, OF_TRANSLATED, KEY_BOOL, .fallback = "true",
     .meaning = "Copies the state of open NAT connections to the other nodes, so that the "
                "connections survive a failover; DSR doesn't need this key."},
    {IDLE_TIMEOUT_KEY, OF_TRANSLATED, KEY_RANGE, .low = 1, .high = IDLE_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "5 days for TCP, and up to 120 s for UDP",
     .meaning = "The idle timeout of TCP connections and UDP flows in seconds, rounded up to the "
                "next preset value (such as 30, 50 or 60); DSR doesn't allow this key."},
    {UDP_TIMEOUT_KEY, OF_TRANSLATED, KEY_RANGE, .low = 1, .high = IDLE_TIMEOUT_MAX_S,
     .unit = "seconds", .default_note = "30 s for a single exchange, and 6 s on port 53",
     .meaning = "The idle timeout of all UDP flows in seconds; it overrides traffic.idle_timeout, "
                "and is rounded up to the same preset values."},
    {ALLOW_KEY, OF_TRANSLATED,
     .values = "up to " KEY_TEXT(ALLOW_SUBNETS_MAX) " subnets and addresses, with commas",
     .default_note = "all clients",
     .meaning = "The client addresses that may connect (an ACL); all others are refused."},
    {OTHER_PORTS_KEY, OF_LOAD_BALANCER, .words = "closed " OTHER_PORTS_NODE, .fallback = "closed",
     .meaning = "What happens at ports that the load balancer doesn't list: the value closed "
                "(required for DSR and BGP) refuses connections, and node passes them to the "
                "active node's own services."},
    {PREFIX_LENGTH_KEY, OF_FRONTENDS,
     .values = KEY_TEXT(PREFIX_LENGTH_MIN_V4) " to 32 for IPv4, " KEY_TEXT(
         PREFIX_LENGTH_MIN_V6) " to 128 for IPv6",
     .default_note = "no route",
     .meaning = "The VIP's prefix length, like /24 in keepalived; if set, the active node adds an "
                "on-link route to the VIP's subnet, except with BGP."},
    {CLIENT_PORTS_KEY, OF_FLOATING, KEY_CLIENT_PORTS,
     .default_note = "the port of the health check",
     .meaning = "The ports that clients use; another node sends test connections to them, and each "
                "node's firewall must admit them."},
    {LOCAL_CHECKS_KEY, OF_CHECKED, KEY_LOCAL_CHECKS,
     .meaning = "Track scripts: programs that must keep succeeding on the VIP's active node; on a "
                "load balancer, this key requires traffic.other_ports=node."},
    {TIES_PREFER_KEY, OF_FRONTENDS,
     .values = "up to " KEY_TEXT(TIES_PREFERRED_MAX) " names of members, with commas",
     .default_note = "any member",
     .meaning = "The preferred active nodes of the VIP, highest priority first, with preemption as "
                "in VRRP."},
    {TIES_WITH_KEY, OF_FRONTENDS, .values = "a listen address of any network",
     .meaning = "Keeps this VIP on the same node as the given VIP, as in a VRRP sync group."},
    {STAGED_KEY, OF_FRONTENDS, .words = "true yield", .hints = staged_hints,
     .default_note = "the VIP is served",
     .meaning = "For migrating from a program such as keepalived: with the value true, lbstate "
                "only runs the health checks; the value yield also lets lbstate serve the VIP "
                "while no other program has it."},
    {WITHDRAW_KEY, OF_LOAD_BALANCER, KEY_BOOL, .default_note = "the network's value",
     .meaning = "Withdraws the VIP's BGP route while no port has a usable backend."},
    {REACT_KEY, OF_LOAD_BALANCER, KEY_BOOL, .default_note = "the network's value",
     .meaning = "Temporarily suspends a backend if clients' connections to it fail despite passing "
                "health checks; if they fail on all backends, lbstate tries once to move the VIP."},
    {SELF_TEST_KEY, OF_CHECKED, KEY_BOOL, .default_note = "the network's value",
     .meaning = "Makes another node send test connections to the VIP (the self-test), so that "
                "lbctl status reports an unreachable VIP."},
    {WATCH_CLIENTS_KEY, OF_CHECKED, KEY_BOOL,
     .default_note = "the network's value; if the network has none, this VIP's traffic.self_test",
     .meaning = "Makes the active node watch real clients' connections, so that lbctl status "
                "reports their failures."},
    {0},
};

const struct config_rule keys_of_checks[] = {
    {"healthcheck", OF_LOAD_BALANCER, KEY_BOOL, .has_bare_message = true, .fallback = "false",
     .default_note = "true with DSR",
     .meaning = "Switches the health checks on: an offline backend gets no new connections."},
    {"healthcheck", OF_FLOATING, KEY_BOOL, .fallback = "false",
     .meaning = "Switches the health check on: a node gets the VIP only if its own service passes "
                "the check."},
    {"healthcheck.type", OF_CHECKED, .words = "tcp http https udp dns",
     .default_note = "the port's protocol; http for a TCP port with healthcheck.http_path",
     .meaning = "The protocol of the probes."},
    {"healthcheck.port", OF_LOAD_BALANCER, KEY_PORT,
     .default_note = "the backend's port, or the first port of a range",
     .meaning = "The port to probe on each backend."},
    {"healthcheck.port", OF_FLOATING, KEY_PORT,
     .meaning = "The port to probe on each node; the health check requires this key."},
    {"healthcheck.interval", OF_CHECKED, KEY_UINT32, .required = true, .has_bare_message = true,
     .unit = "seconds", .fallback = "2",
     .default_note = "but 10 if failure_count or success_count is set, or on an OVN network",
     .meaning = "The seconds between two probes."},
    {"healthcheck.timeout", OF_CHECKED, KEY_UINT32, .required = true, .has_bare_message = true,
     .unit = "seconds", .fallback = "30",
     .default_note = "on a lan network with an interval up to 3 s, probes slower than 3 s can "
                     "already take a backend out of rotation",
     .meaning = "The seconds after which an unanswered probe fails."},
    {"healthcheck.failure_count", OF_CHECKED, KEY_UINT32, .required = true,
     .has_bare_message = true, .fallback = "3",
     .meaning = "How many failed probes in a row take a backend offline (HAProxy's fall)."},
    {"healthcheck.success_count", OF_CHECKED, KEY_UINT32, .required = true,
     .has_bare_message = true, .fallback = "3",
     .meaning = "How many passed probes in a row bring a backend online again (HAProxy's rise)."},
    {"healthcheck.initial", OF_LOAD_BALANCER, .words = "online offline", .fallback = "online",
     .meaning =
         "Whether a new backend starts online, or stays offline until it has passed a probe."},
    {"healthcheck.initial", OF_FLOATING, .words = "offline", .fallback = "offline",
     .meaning = "The service's initial status, which is always offline: a node takes the VIP only "
                "after its service has passed a probe."},
    {"healthcheck.second_try", OF_CHECKED, KEY_BOOL, .fallback = "true",
     .meaning = "Gives a TCP client another backend if the first refuses or doesn't answer "
                "(redispatch); a floating address accepts the key but ignores it."},
    {"healthcheck.role", OF_CHECKED, KEY_BOOL, .fallback = "false",
     .meaning = "Declares that only a database's primary should pass the check: a backend that "
                "answers as a "
                "replica gets no clients, but isn't reported as a problem."},
    {"healthcheck.http_path", OF_CHECKED, KEY_HTTP_PATH, .check_types = "http https",
     .has_bare_message = true, .fallback = CHECK_PATH_DEFAULT,
     .meaning = "The path that an http or https probe asks for."},
    {"healthcheck.http_host", OF_CHECKED, KEY_HOST, .check_types = "http https",
     .default_note = "the backend's address and port",
     .meaning = "The Host header of an http or https probe, and the TLS server name (SNI)."},
    {"healthcheck.http_status", OF_CHECKED, KEY_STATUSES, .check_types = "http https",
     .fallback = CHECK_STATUSES_DEFAULT,
     .meaning = "The status codes that an http or https probe accepts."},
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
