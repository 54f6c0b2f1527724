/* frontend.h - the rules that load balancers and forwards share. Both are frontends: they listen on
 * an address of an uplink or of a lan network.
 *
 * The messages are Incus'. All errors are ERROR_INVALID, or ERROR_NO_MEMORY. */
#ifndef LBSTATE_RULES_FRONTEND_H
#define LBSTATE_RULES_FRONTEND_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "entity/project.h"
#include "rules/ip.h"
#include "rules/keys/config_key.h"

#define FRONTEND_PORTS_MAX       1024 /* Port specifications, each with one or more ports. */
#define FRONTEND_CONFIG_KEYS_MAX 1024

/* Trims the description, and replaces NULL strings by "", but doesn't change the listen address.
 * Returns false if there is no memory. */
bool frontend_normalise(struct network_frontend *frontend, struct arena *arena);

/* Parses a listen address. ERROR_INVALID: `Invalid <noun> listen address <raw>`. */
MUST_CHECK int frontend_parse_listen_address(const char *noun, const char *raw, struct ip *ret_ip,
                                             struct error *error);

/* Checks whether LISTEN may be used on UPLINK; see rules/records/external_subnet.h. */
MUST_CHECK int frontend_check_uplink(const struct ip *listen, const struct network *uplink,
                                     struct error *error);

/* Checks whether LISTEN is in a project's restricted.networks.subnets, if the project has any. */
MUST_CHECK int frontend_check_project(const struct ip *listen, const char *uplink_name,
                                      const struct string_map *project_config, struct error *error);

/* Checks whether PROJECT may use LISTEN on the network LAN. A restricted project must name LAN as
 * it would an uplink, in restricted.networks.uplinks and .subnets. */
MUST_CHECK int frontend_check_lan_project(const struct ip *listen, const struct network *lan,
                                          const struct project *project, struct error *error);

/* Checks that CONFIG has only user keys ("user.*") and valid keys of OWNER. ERROR_INVALID: `Invalid
 * option "foo"`, and the messages of the rules, source_check_keys(), ties_check() and allow_check(). */
MUST_CHECK int frontend_check_config(const struct string_map *config, enum key_owner owner,
                                     const struct ip *listen, struct error *error);

/* ERROR_INVALID: `Too many ports: 1025, at most 1024`. */
MUST_CHECK int frontend_check_n_ports(size_t n_ports, struct error *error);

/* Returns the subnet of NETWORK where targets of FAMILY must be, if NETWORK has one. TARGETS is the
 * word for targets in messages. */
MUST_CHECK int frontend_target_subnet(const struct network *network, int family,
                                      const char *targets, struct ip_subnet *ret_subnet,
                                      bool *ret_has_subnet, struct error *error);

/* True: TARGET is a host other than LISTEN, and is in SUBNET unless that is NULL. */
bool frontend_may_target(const struct ip *target, const struct ip *listen,
                         const struct ip_subnet *subnet);

/* Returns the error for a TARGET that no subnet would allow: `Target address "127.0.0.1" is a
 * loopback address`. */
MUST_CHECK int frontend_refuse_target(const struct ip *target, const struct ip *listen,
                                      struct error *error);

/* The place of a frontend in lists. */
struct frontend_key {
    int64_t id;
    struct ip ip;
};
struct frontend_key frontend_key_of(int64_t id, const char *listen_address);

/* Orders keys by listen address, numerically, IPv4 first; for qsort(). Texts that aren't addresses,
 * which only an administrator's SQL can store, come last, by id. */
int frontend_key_compare(const void *a, const void *b);

#endif
