/* A key that the previous release doesn't know needs a row in the table of additions. Otherwise it
 * could be stored while nodes can still return to that release. */
#include "rules/keys/additions.h"
#include "rules/keys/keys.h"
#include "rules/text.h"
#include "store/schema.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

/* Those of release 0.6.0. */
static const char *const released[] = {
    "backups.compression_algorithm bgp.ipv4.instances bgp.ipv4.nexthop bgp.ipv6.instances",
    "bgp.ipv6.nexthop bgp.peers.NAME.address bgp.peers.NAME.asn bgp.peers.NAME.holdtime",
    "bgp.peers.NAME.interface bgp.peers.NAME.password bridge.driver bridge.external_interfaces",
    "bridge.hwaddr bridge.mtu bridge.multicast_relay bridge.multicast_snooping",
    "cluster.https_address cluster.join_token_expiry cluster.max_standby cluster.max_voters",
    "cluster.offline_threshold core.https_address core.remote_token_expiry dns.domain dns.mode",
    "dns.nameservers dns.search dns.zone.forward dns.zone.reverse.ipv4 dns.zone.reverse.ipv6",
    "features.images features.networks features.networks.zones features.profiles",
    "features.storage.buckets features.storage.volumes gvrp healthcheck healthcheck.dns_name",
    "healthcheck.expect healthcheck.failure_count healthcheck.http_host healthcheck.http_path",
    "healthcheck.http_status healthcheck.initial healthcheck.interval healthcheck.port",
    "healthcheck.role healthcheck.second_try healthcheck.send healthcheck.success_count",
    "healthcheck.timeout healthcheck.tls_ca healthcheck.type images.auto_update_cached",
    "images.auto_update_interval images.compression_algorithm images.default_architecture",
    "images.remote_cache_expiry ipv4.address ipv4.dhcp ipv4.dhcp.expiry ipv4.dhcp.gateway",
    "ipv4.dhcp.ranges ipv4.dhcp.routes ipv4.firewall ipv4.gateway ipv4.gateway.hwaddr ipv4.l3only",
    "ipv4.nat ipv4.nat.address ipv4.nat.order ipv4.ovn.ranges ipv4.routes ipv4.routes.anycast",
    "ipv4.routing ipv6.address ipv6.dhcp ipv6.dhcp.expiry ipv6.dhcp.ranges ipv6.dhcp.stateful",
    "ipv6.firewall ipv6.gateway ipv6.gateway.hwaddr ipv6.l3only ipv6.nat ipv6.nat.address",
    "ipv6.nat.order ipv6.ovn.ranges ipv6.ra ipv6.routes ipv6.routes.anycast ipv6.routing",
    "limits.containers limits.cpu limits.disk limits.instances limits.memory limits.networks",
    "limits.processes limits.virtual-machines mtu network network.hwaddr_pattern",
    "network.ovn.ca_cert network.ovn.client_cert network.ovn.integration_bridge",
    "network.ovn.northbound_connection network.ovs.connection ovn.ingress_mode parent raw.dnsmasq",
    "restricted restricted.backups restricted.cluster.groups restricted.cluster.target",
    "restricted.containers.interception restricted.containers.lowlevel",
    "restricted.containers.nesting restricted.containers.privilege restricted.devices.disk",
    "restricted.devices.disk.paths restricted.devices.gpu restricted.devices.infiniband",
    "restricted.devices.nic restricted.devices.pci restricted.devices.proxy",
    "restricted.devices.unix-block restricted.devices.unix-char restricted.devices.unix-hotplug",
    "restricted.devices.usb restricted.idmap.gid restricted.idmap.uid restricted.images.servers",
    "restricted.networks.access restricted.networks.integrations restricted.networks.subnets",
    "restricted.networks.uplinks restricted.networks.zones restricted.snapshots",
    "restricted.storage-pools.access restricted.virtual-machines.lowlevel",
    "restricted.virtual-machines.nesting scheduler.instance security.acls",
    "security.acls.default.egress.action security.acls.default.egress.logged",
    "security.acls.default.ingress.action security.acls.default.ingress.logged target_address",
    "traffic.affinity traffic.affinity_timeout traffic.allow traffic.announce traffic.balance",
    "traffic.close_offline traffic.failover_ms traffic.gateway_failover traffic.idle_timeout",
    "traffic.keep_connections traffic.local_checks traffic.mode traffic.other_ports traffic.ports",
    "traffic.prefer traffic.prefix_length traffic.preserve_source traffic.react traffic.self_test",
    "traffic.serve traffic.slow_start traffic.source traffic.source_pool traffic.staged",
    "traffic.targets traffic.udp_timeout traffic.watch_clients traffic.with traffic.withdraw",
    "tunnel.NAME.group tunnel.NAME.id tunnel.NAME.interface tunnel.NAME.local tunnel.NAME.port",
    "tunnel.NAME.protocol tunnel.NAME.remote tunnel.NAME.ttl vlan vlan.tagged",
    "volatile.last_state.created volatile.network.ipv4.address volatile.network.ipv6.address",
};

static bool is_released(const char *key)
{
    for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
        if (text_in_words(key, released[i])) {
            return true;
        }
    }
    return false;
}

static void each_key_is_released_or_an_addition(void **state)
{
    struct key_cursor at = {.owners = OF_ALL};

    (void)state;
    while (keys_next(&at)) {
        struct string_pair pair = {at.rule->key, ""};
        const struct string_map config = {.pairs = &pair, .n_pairs = 1};

        if (is_released(pair.key) == additions_in_config(&config)) {
            fail_msg("%s must be either released, or in src/rules/keys/additions_table.c",
                     pair.key);
        }
    }
}

/* Only a schema that the previous release lacks tells that no member runs that release. */
static void additions_have_a_schema_of_their_own(void **state)
{
    (void)state;
    if (additions[0].name != NULL && SCHEMA_WITH_ADDITIONS == SCHEMA_OF_PREVIOUS_RELEASE) {
        fail_msg("%s needs src/schema/update-%d.sql, which may have only a comment",
                 additions[0].name, SCHEMA_OF_PREVIOUS_RELEASE + 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_key_is_released_or_an_addition),
        cmocka_unit_test(additions_have_a_schema_of_their_own),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
