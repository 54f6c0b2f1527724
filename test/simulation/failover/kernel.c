#include "test/simulation/failover/kernel.h"

#include "test/simulation/failover/conntrack.h"
#include "test/simulation/failover/exports.h"
#include "test/simulation/failover/routes.h"
#include "test/simulation/failover/single.h"
#include "test/simulation/failover/staging.h"
#include "test/simulation/failover/wire.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/host/mute.h"
#include "traffic/link/frame_socket.h"
#include "traffic/net/addresses.h"
#include "traffic/net/inventory.h"
#include "traffic/net/subnet_routes.h"

#include <assert.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>

#define NOTIFICATIONS_FD (FD_FIRST + N_FRAME_SOCKETS)

#define BOND_PORT_FIRST 10 /* The index of the first interface in a bond. */

static struct kernel {
    bool translates[ADDRESSES_MAX];
    uint64_t floats_until_ms[ADDRESSES_MAX];
    bool is_on_loopback[ADDRESSES_MAX];
    uint64_t
        vouched_until_ms[ADDRESSES_MAX]; /* The kernel is mute for MUTE_S from then. 0: never. */
    bool has_bond_fault[LINKS_MAX];
    uint32_t n_carrier_changes[LINKS_MAX];

    /* Of the running lbtrafficd. */
    struct forwarding_options forwarding;
    bool is_noted[ADDRESSES_MAX];           /* As held, for the next commit, */
    bool is_committed[ADDRESSES_MAX];       /* and for the one that is under way. */
    uint32_t switch_numbers[ADDRESSES_MAX]; /* The next commit ends these switches. */
    uint64_t n_commits;
    bool has_committed;
    struct wakeup commit;
} kernels[NODES_MAX];

static struct kernel *own(void)
{
    return &kernels[running->node->index];
}

static unsigned index_of(const struct ip *ip)
{
    const struct address *address = world_find_address(ip);

    assert(address != NULL);
    return address->index;
}

void kernel_reset(const struct node *node)
{
    kernels[node->index] = (struct kernel){0};
    conntrack_reset(node);
    exports_delete_bridges(node);
}

void kernel_flush_rules(const struct node *node)
{
    assert(!node->lbtrafficd.runs);
    memset(kernels[node->index].translates, 0, sizeof kernels->translates);
    memset(kernels[node->index].vouched_until_ms, 0, sizeof kernels->vouched_until_ms);
    conntrack_flush_rules(node);
}

static void notify(struct node *node)
{
    process_set_readable(&node->lbtrafficd, NOTIFICATIONS_FD);
    routes_note_change(node);
}

void kernel_note_addresses(struct node *node)
{
    notify(node);
}

void kernel_set_carrier(struct node *node, unsigned link, bool has_carrier)
{
    wire_port(node, link)->is_unplugged = !has_carrier;
    kernels[node->index].n_carrier_changes[link]++;
    notify(node);
}

void kernel_set_bond_fault(struct node *node, unsigned link, bool has_fault)
{
    if (kernels[node->index].has_bond_fault[link] != has_fault) {
        kernels[node->index].has_bond_fault[link] = has_fault;
        notify(node);
    }
}

bool kernel_has_bond_fault(const struct node *node, unsigned link)
{
    return kernels[node->index].has_bond_fault[link];
}

static bool is_on_interface(const struct node *node, const struct address *address)
{
    return world.now_ms < kernels[node->index].floats_until_ms[address->index];
}

bool kernel_answers_for(const struct node *node, const struct address *address)
{
    uint64_t until_ms = kernels[node->index].vouched_until_ms[address->index];
    bool is_mute = until_ms != 0 && world.now_ms >= until_ms &&
                   world.now_ms < until_ms + MUTE_S * UINT64_C(1000);

    /* For an address on loopback, Linux answers ARP, but no neighbour discovery. */
    return is_on_interface(node, address) && !is_mute &&
           (address->ip.family == 4 || !kernels[node->index].is_on_loopback[address->index]);
}

bool kernel_serves(const struct node *node, const struct address *address)
{
    return kernels[node->index].translates[address->index] || is_on_interface(node, address);
}

/* -- Interfaces ------------------------------------------------------------ */

static void add_bond_ports(struct inventory *inventory, unsigned link)
{
    const struct interface *bond = &inventory->interfaces[link];

    for (unsigned i = 0; i < 2; i++) {
        struct interface *port = &inventory->interfaces[inventory->n_interfaces++];

        port->index = BOND_PORT_FIRST + (int)(2 * link + i);
        snprintf(port->name, sizeof port->name, "eth%u%c", link, i == 0 ? 'a' : 'b');
        port->mac = bond->mac;
        port->master = bond->index;
        port->is_ethernet = port->is_up = port->is_port = true;
        port->has_carrier = bond->has_carrier && (i == 0 || !own()->has_bond_fault[link]);
    }
}

static void add_address(struct inventory *inventory, struct ip_subnet address, int interface)
{
    inventory->addresses[inventory->n_addresses++] = (struct interface_address){
        .own = address.address,
        .subnet = address,
        .interface = interface,
        .scope = RT_SCOPE_UNIVERSE,
    };
}

int inventory_read(struct inventory *inventory, struct error *error)
{
    const struct node *node = running->node;

    (void)error;
    inventory->interfaces = allocate(world.n_links * sizeof *inventory->interfaces * 3);
    inventory->addresses = allocate((2 * LINKS_MAX + ADDRESSES_MAX) * sizeof *inventory->addresses);
    for (unsigned link = 0; link < world.n_links; link++) {
        struct interface *interface = &inventory->interfaces[inventory->n_interfaces++];

        interface->index = wire_interface(link);
        snprintf(interface->name, sizeof interface->name, "eth%u", link);
        interface->mac = wire_port(node, link)->mac;
        interface->is_ethernet = interface->is_up = true;
        interface->is_bond = world.has_bonds;
        interface->forwards_ipv4 = interface->forwards_ipv6 = interface->has_ipv6 = true;
        interface->has_carrier = !wire_port(node, link)->is_unplugged;
        interface->n_carrier_changes = own()->n_carrier_changes[link];
        interface->ipv4 = world_ip((enum network_id)link, 4, HOST_NODE + node->index);
        interface->ipv6 = world_ip((enum network_id)link, 6, HOST_NODE + node->index);
        add_address(inventory, (struct ip_subnet){interface->ipv4, 24}, interface->index);
        add_address(inventory, (struct ip_subnet){interface->ipv6, 64}, interface->index);
    }
    for (unsigned link = 0; link < world.n_links && world.has_bonds; link++) {
        add_bond_ports(inventory, link);
    }
    FOR_ADDRESSES(address) {
        if (node == staging_get_owner()) {
            add_address(inventory, ip_host_subnet(&address->ip), wire_interface(address->link));
        }
    }
    qsort(inventory->addresses, inventory->n_addresses, sizeof *inventory->addresses,
          inventory_compare_addresses);
    return ERROR_NONE;
}

int inventory_watch_open(struct inventory_watch **ret_watch, struct error *error)
{
    (void)error;
    *ret_watch = NULL;
    return ERROR_NONE;
}

int inventory_watch_fd(const struct inventory_watch *watch)
{
    (void)watch;
    return NOTIFICATIONS_FD;
}

bool inventory_watch_read(struct inventory_watch *watch, struct inventory *inventory)
{
    (void)watch;
    (void)inventory;
    return true;
}

/* -- Rules ----------------------------------------------------------------- */

int forwarding_open(const struct forwarding_options *options, struct forwarding **ret_forwarding,
                    struct error *error)
{
    struct kernel *kernel = own();

    (void)error;
    kernel->forwarding = *options;
    kernel->n_commits = 0;
    kernel->has_committed = false;
    FOR_ADDRESSES(address) {
        kernel->is_noted[address->index] = false;
        kernel->switch_numbers[address->index] = 0;
        if (kernel->translates[address->index]) {
            options->on_adopted(options->data, &address->ip,
                                address->network == NETWORK_BGP ? PLAN_PARENT_BGP : "");
        }
    }
    *ret_forwarding = (void *)kernel;
    return ERROR_NONE;
}

void forwarding_close(struct forwarding *forwarding)
{
    (void)forwarding;
    wakeup_cancel(&own()->commit);
}

void forwarding_set(struct forwarding *forwarding, const struct plan *plan)
{
    (void)forwarding;
    own()->switch_numbers[index_of(&plan->service->address)] = plan->node.switch_number;
    single_note_rules(plan);
}

void forwarding_set_weights(struct forwarding *forwarding, const struct plan *plan)
{
    forwarding_set(forwarding, plan);
}

void forwarding_restart_drains(struct forwarding *forwarding, const struct ip *address)
{
    (void)forwarding;
    (void)address;
}

void forwarding_hold(struct forwarding *forwarding, const struct ip *address, bool is_held)
{
    (void)forwarding;
    own()->is_noted[index_of(address)] = is_held;
}

void forwarding_remove(struct forwarding *forwarding, const struct ip *address)
{
    forwarding_hold(forwarding, address, false);
}

static void on_commit(struct wakeup *wakeup)
{
    struct kernel *kernel = own();

    (void)wakeup;
    FOR_ADDRESSES(address) {
        if (kernel->translates[address->index] != kernel->is_committed[address->index]) {
            clients_hurry(address);
        }
    }
    conntrack_note_commit();
    memcpy(kernel->translates, kernel->is_committed, sizeof kernel->translates);
    kernel->has_committed = true;
    kernel->forwarding.on_committed(kernel->forwarding.data, kernel->n_commits, NULL);
    FOR_ADDRESSES(address) {
        if (kernel->switch_numbers[address->index] != 0) {
            kernel->forwarding.on_switched(kernel->forwarding.data, &address->ip,
                                           kernel->switch_numbers[address->index]);
        }
    }
}

uint64_t forwarding_commit(struct forwarding *forwarding)
{
    struct kernel *kernel = own();

    (void)forwarding;
    memcpy(kernel->is_committed, kernel->is_noted, sizeof kernel->is_committed);
    if (kernel->commit.due_ms == 0) {
        wakeup_set(&kernel->commit, 1 + random_below(20), on_commit);
    }
    return ++kernel->n_commits;
}

/* -- Floating addresses ---------------------------------------------------- */

int addresses_list(struct buffer *all, struct error *error)
{
    (void)error;
    buffer_reset(all);
    FOR_ADDRESSES(address) {
        if (world.now_ms < own()->floats_until_ms[address->index]) {
            const struct placed_address placed = {address->ip, own()->is_on_loopback[address->index]
                                                                   ? INTERFACE_LOOPBACK_INDEX
                                                                   : wire_interface(address->link)};

            buffer_append(all, &placed, sizeof placed);
        }
    }
    return ERROR_NONE;
}

/* A killed daemon only frees its memory, so it changes nothing here and below. */
int addresses_renew(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    (void)error;
    if (running->runs) {
        own()->floats_until_ms[index_of(&address->ip)] = world.now_ms + lifetime_s * UINT64_C(1000);
        own()->is_on_loopback[index_of(&address->ip)] =
            address->interface == INTERFACE_LOOPBACK_INDEX;
    }
    return ERROR_NONE;
}

int addresses_add(const struct placed_address *address, unsigned lifetime_s, struct error *error)
{
    return world.now_ms < own()->floats_until_ms[index_of(&address->ip)]
               ? error_set(error, ERROR_CONFLICT, "The interface has it")
               : addresses_renew(address, lifetime_s, error);
}

int addresses_remove(const struct placed_address *address, struct error *error)
{
    return addresses_renew(address, 0, error);
}

/* No record has traffic.prefix_length. */
int subnet_routes_list(struct buffer *all, struct error *error)
{
    (void)all;
    (void)error;
    return ERROR_NONE;
}

int subnet_routes_put(const struct subnet_route *route, bool replaces, struct error *error)
{
    (void)replaces;
    return subnet_routes_remove(&route->subnet, error);
}

int subnet_routes_remove(const struct ip_subnet *subnet, struct error *error)
{
    (void)subnet;
    return error_set(error, ERROR_IO, "The simulation has no routes");
}

bool forwarding_vouch(struct forwarding *forwarding, const struct ip *address, unsigned vouch_s)
{
    (void)forwarding;
    if (running->runs) {
        own()->vouched_until_ms[index_of(address)] =
            vouch_s == 0 ? 0 : world.now_ms + vouch_s * UINT64_C(1000);
    }
    return own()->has_committed;
}
