/* config_address.h - checks of addresses, subnets and interfaces for config_key.h. */
#ifndef LBSTATE_RULES_CONFIG_ADDRESS_H
#define LBSTATE_RULES_CONFIG_ADDRESS_H

#include "rules/keys/config_key.h"

/* Parses a subnet for a check. ERROR_INVALID: `"x" isn't an address with a prefix length`. */
struct ip_subnet;
MUST_CHECK int config_parse_subnet(const char *value, struct ip_subnet *ret_subnet,
                                   struct error *error);

MUST_CHECK int config_check_address(const struct config_rule *rule, const char *value,
                                    struct error *error);
MUST_CHECK int config_check_address_v4(const struct config_rule *rule, const char *value,
                                       struct error *error);
MUST_CHECK int config_check_address_v6(const struct config_rule *rule, const char *value,
                                       struct error *error);

/* Accepts an address with its prefix length, but not the network's own address. */
MUST_CHECK int config_check_cidr_v4(const struct config_rule *rule, const char *value,
                                    struct error *error);
MUST_CHECK int config_check_cidr_v6(const struct config_rule *rule, const char *value,
                                    struct error *error);
/* As above, but these also accept a single address (/32, /128). */
MUST_CHECK int config_check_cidr_or_single_v4(const struct config_rule *rule, const char *value,
                                              struct error *error);
MUST_CHECK int config_check_cidr_or_single_v6(const struct config_rule *rule, const char *value,
                                              struct error *error);
/* Accepts any subnet of IPv6, with or without host bits. */
MUST_CHECK int config_check_cidr_or_network_v6(const struct config_rule *rule, const char *value,
                                               struct error *error);

/* Accepts a subnet without host bits. */
MUST_CHECK int config_check_network_v4(const struct config_rule *rule, const char *value,
                                       struct error *error);
MUST_CHECK int config_check_network_v6(const struct config_rule *rule, const char *value,
                                       struct error *error);

/* Accepts a list of such subnets of both families. */
#define CONFIG_TARGETS_MAX 64
MUST_CHECK int config_check_targets(const struct config_rule *rule, const char *value,
                                    struct error *error);

/* Accepts "first-last". */
MUST_CHECK int config_check_range_v4(const struct config_rule *rule, const char *value,
                                     struct error *error);
MUST_CHECK int config_check_range_v6(const struct config_rule *rule, const char *value,
                                     struct error *error);

/* Accepts "subnet,gateway,subnet,gateway". */
MUST_CHECK int config_check_dhcp_routes(const struct config_rule *rule, const char *value,
                                        struct error *error);

MUST_CHECK int config_check_interface(const struct config_rule *rule, const char *value,
                                      struct error *error);
/* Accepts "eth1", or "eth1.5/eth1/5" for a VLAN interface that will be created. */
MUST_CHECK int config_check_external_interface(const struct config_rule *rule, const char *value,
                                               struct error *error);
MUST_CHECK int config_check_mac(const struct config_rule *rule, const char *value,
                                struct error *error);
MUST_CHECK int config_check_mac_pattern(const struct config_rule *rule, const char *value,
                                        struct error *error);
MUST_CHECK int config_check_mtu(const struct config_rule *rule, const char *value,
                                struct error *error);
MUST_CHECK int config_check_vlan(const struct config_rule *rule, const char *value,
                                 struct error *error);
MUST_CHECK int config_check_vlan_range(const struct config_rule *rule, const char *value,
                                       struct error *error);
MUST_CHECK int config_check_tunnel_port(const struct config_rule *rule, const char *value,
                                        struct error *error);

#endif
