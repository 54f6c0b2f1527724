/* The functions of the replaced modules that have nothing to do in the simulation. */
#include "traffic/control/copies/affinity_copies.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/probes/probe_source.h"
#include "traffic/diagnosis/host/host_path.h"
#include "traffic/control/reactions/second_try.h"
#include "traffic/dataplane/forwarding/forwarding.h"
#include "traffic/dataplane/netlink/nfnetlink.h"
#include "traffic/diagnosis/ports/answered_ports.h"
#include "traffic/dataplane/samples/served.h"
#include "traffic/dataplane/netlink/sets.h"
#include "traffic/link/multicast.h"
#include "traffic/net/inventory.h"
#include "traffic/net/protected_addresses.h"
#include "traffic/net/route_lookup.h"
#include "traffic/net/sockets.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

// clang-format off
void inventory_watch_close(struct inventory_watch *watch) {}

struct affinity_copies *affinity_copies_new(struct vips *vips, struct lasting_table *table, struct flow_reader *reader,
                                            struct loader *loader) { return NULL; }
void affinity_copies_free(struct affinity_copies *affinity) {}
void affinity_copies_follow(struct affinity_copies *affinity, struct vip *vip) {}
void affinity_copies_cease(struct affinity_copies *affinity, struct vip *vip) {}
uint64_t affinity_copies_insert(struct affinity_copies *affinity, const struct flow_record *record) { return 0; }
uint64_t affinity_copies_flush(struct affinity_copies *affinity) { return 0; }
bool affinity_copies_are_done(const struct affinity_copies *affinity, uint64_t number) { return true; }

void flow_reader_observe(struct flow_reader *reader, void (*on_deleted)(void *data, const struct flow *flow, bool was_reset), void *data) {}
long flows_read_count(void) { return 0; }
long flows_read_limit(void) { return 0; }
uint32_t flows_read_timeout(const char *name, uint32_t default_s) { return default_s; }
int sockets_find_flow_follower(bool *ret_is_found, struct error *error) { *ret_is_found = false; return ERROR_NONE; }

/* A shutdown without a leader sleeps while its daemon is silent already. */
void uv_sleep(unsigned int msec) {}

int multicast_join(struct multicast *multicast, int interface, const struct ip *group,
                   struct membership **ret_membership, struct error *error) { return ERROR_NONE; }
void multicast_leave(struct multicast *multicast, struct membership *membership) {}
void multicast_close(struct multicast *multicast) {}

void forwarding_follow_interfaces(struct forwarding *forwarding, const struct interfaces *interfaces, const struct own_forwarding_terms *terms) {}
void forwarding_set_bridges(struct forwarding *forwarding, const struct bridges *bridges) {}
void forwarding_set_entrances(struct forwarding *forwarding, const struct entrances *entrances) {}
void forwarding_expect_floating(struct forwarding *forwarding) {}
void forwarding_distrust_adopted(struct forwarding *forwarding) {}
bool forwarding_is_loading(const struct forwarding *forwarding, const struct ip *address) { return false; }
void forwarding_note_loss(struct forwarding *forwarding, const struct ip *address) {}

int protected_addresses_open(uv_loop_t *loop, void (*on_changed)(void *data), void *data,
                   struct protected_addresses **ret_protected_addresses, struct error *error) { return ERROR_NONE; }
void protected_addresses_read_members(struct protected_addresses *protected_addresses, const json_t *metadata) {}
const struct ip *protected_addresses_find_member(const struct protected_addresses *protected_addresses,
                                       const struct ip_subnet *subnet) { return NULL; }
const struct ip *protected_addresses_find_gateway(const struct protected_addresses *protected_addresses,
                                        const struct ip_subnet *subnet) { return NULL; }
bool protected_addresses_has_port(const struct protected_addresses *protected_addresses,
                                  const struct ip *address, uint16_t port) { return false; }
void protected_addresses_close(struct protected_addresses *protected_addresses) {}

bool route_lookup_lacks_neighbour(struct route_lookup *route_lookup, const struct ip *address) { return false; }
bool route_lookup_recheck_neighbour(struct route_lookup *route_lookup, const struct ip *address) { return false; }
bool route_lookup_awaits_neighbour(struct route_lookup *route_lookup, const struct ip *address) { return false; }
const struct interface *host_path_get_front(const struct vip *vip) { return NULL; }
bool host_path_shuts_members_out(const struct vip *vip, uint8_t protocol, uint16_t port) { return false; }
bool host_path_is_port_unused(const struct vip *vip) { return false; }
int second_try_open(struct vips *vips, struct second_try **ret_second_try, struct error *error) { return ERROR_NONE; }
void second_try_follow(struct vip *vip) {}
void second_try_forget(struct vip *vip) {}
void second_try_close(struct second_try *second_try) {}

struct probe_result probe_source_begin(const struct probe_source *source, int fd,
                                       struct probe_flow *flow) { return (struct probe_result){0}; }
void probe_source_forget_own(struct probe_translator *translator, int fd,
                             const struct probe_target *target) {}

int nfnetlink_open(struct mnl_socket **ret_socket, struct error *error) { return ERROR_NONE; }
void nfnetlink_close(struct mnl_socket *socket) {}
int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address, uint8_t protocol,
                uint16_t port, enum clients *ret_clients, struct error *error)
                { *ret_clients = CLIENTS_UNKNOWN; return ERROR_NONE; }
int served_find_way_back(struct mnl_socket *socket, bool is_direct, const struct ip *address, uint8_t protocol,
                         uint16_t port, bool is_routed, bool *ret_is_served, struct error *error) { return ERROR_NONE; }
bool answered_ports_had_routed_client(const struct answered_ports *ports, const struct answered_port_key *key, uint64_t now_us) { return false; }
int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                 void (*visit)(void *data, const struct ip *address), void *data,
                 struct error *error) { return ERROR_NONE; }
int sets_read_raw(struct mnl_socket *socket, bool is_direct, const char *name,
                  void (*on_element)(void *data, const struct raw_element *element), void *data,
                  struct error *error) { return ERROR_NONE; }
// clang-format on
