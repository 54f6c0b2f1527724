/* verb_notes.h - the notes of --help that several verbs share. */
#ifndef LBSTATE_CTL_VERB_NOTES_H
#define LBSTATE_CTL_VERB_NOTES_H

#define NOTES_OF_EDIT                                                                              \
    "On a terminal, opens the record in $VISUAL, $EDITOR or editor(1) and saves it when the\n"     \
    "editor ends, unless another client changed it in the meantime. Otherwise reads YAML\n"        \
    "from standard input and replaces the record: fields that are left out become empty."

#define NOTES_OF_SET                                                                               \
    "`key=` removes the key. A single key can also be given as two words: key value.\n"            \
    "`key=-` reads the value from standard input, unless that is a terminal.\n"

#define NOTES_OF_LIST                                                                              \
    "FILTER is the beginning of a name, or key=value: a field of the record or a key of its\n"     \
    "config, and a regular expression. Several filters must all match."

#define NOTES_OF_DELETE "Several are deleted one after the other, also if one of them fails."

#define NOTES_OF_CREATE                                                                            \
    "Unless standard input is a terminal, reads the record from there first, as YAML in the\n"     \
    "form of `show`. Values of the command line are added to it or replace it. With a pair\n"      \
    "`key=-`, standard input is the value of that key instead.\n"

/* The most important keys. */
#define KEYS_OF_LOAD_BALANCER                                                                      \
    "Keys: healthcheck (true or false), healthcheck.interval, healthcheck.timeout (seconds),\n"    \
    "healthcheck.success_count, healthcheck.failure_count, healthcheck.http_path,\n"               \
    "traffic.affinity, traffic.preserve_source (true or false), and user.* for your own."

#define KEYS_OF_FORWARD                                                                            \
    "Keys: target_address (for traffic to ports that the forward doesn't list),\n"                 \
    "traffic.preserve_source (true or false), and user.* for your own."

#define KEYS_OF_NETWORK                                                                            \
    "Keys of a lan network: ipv4.routes (its listen addresses), parent (an interface).\n"          \
    "Keys of an uplink (physical): parent, ipv4.gateway, ipv4.ovn.ranges, ipv4.routes. Keys\n"     \
    "of an OVN network: network (its uplink), ipv4.address, ipv4.nat, ipv4.dhcp,\n"                \
    "traffic.serve. The ipv4 keys also exist for ipv6. user.* is for your own. lbctl(1)\n"         \
    "lists more keys."

#define KEYS_OF_SERVER                                                                             \
    "Keys: cluster.max_voters, cluster.max_standby (members), cluster.offline_threshold\n"         \
    "(seconds), cluster.join_token_expiry (such as 3H), and user.* for your own. They hold\n"      \
    "for all members."

#define KEYS_OF_PROJECT                                                                            \
    "Keys: features.networks, limits.networks, restricted, restricted.networks.access,\n"          \
    "restricted.networks.uplinks, restricted.networks.subnets, and user.* for your own.\n"         \
    "lbctl(1) lists more keys."

#endif
