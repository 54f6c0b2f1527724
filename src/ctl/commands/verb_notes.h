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

#define NOTES_OF_CHECK                                                                             \
    "The holder tests its link, its rules, its forwarding and each target. Other members\n"        \
    "connect as clients. Exits with 1 if clients fail, and with 4 if that is unknown."

#define NOTES_OF_DELETE "Several are deleted one after the other, also if one of them fails."

#define NOTES_OF_CREATE                                                                            \
    "Unless standard input is a terminal, reads the record from there first, as YAML in the\n"     \
    "form of `show`. Values of the command line are added to it or replace it. With a pair\n"      \
    "`key=-`, standard input is the value of that key instead.\n"

/* The most important keys. The completion of shells reads them from the lines that begin with two
 * blanks. */
#define KEYS_OF_PROBES                                                                             \
    "  healthcheck.role              true: an unexpected answer is no fault\n"                     \
    "  healthcheck.send              such as PING\\r\\n\n"                                         \
    "  healthcheck.expect            what the response must contain\n"                             \
    "  healthcheck.dns_name          the name to ask for\n"                                        \
    "  healthcheck.tls_ca            PEM text; without it https doesn't verify\n"                  \
    "  healthcheck.http_host         the Host header and the name for TLS\n"                       \
    "  healthcheck.http_status       such as 200,301-302\n"                                        \
    "  healthcheck.http_path         such as /health\n"

#define KEYS_OF_LOAD_BALANCER                                                                      \
    "\n"                                                                                           \
    "Keys:\n"                                                                                      \
    "  healthcheck                   true or false; healthcheck.* needs true\n"                    \
    "  healthcheck.interval          seconds; 2, or 10 with a count or on OVN\n"                   \
    "  healthcheck.timeout           seconds; without it, up to 30\n"                              \
    "  healthcheck.success_count     good probes until a backend is online\n"                      \
    "  healthcheck.failure_count     failed probes until it is offline\n"                          \
    "  healthcheck.initial           offline: a new backend must pass a probe first\n"             \
    "  healthcheck.second_try        false: clients of a dead backend get no other\n"              \
    "  healthcheck.type              tcp, http, https, udp or dns\n"                               \
    "  healthcheck.port              instead of the target port\n" KEYS_OF_PROBES                  \
    "  traffic.mode                  nat or direct: backends answer clients directly\n"            \
    "  traffic.affinity              true or false\n"                                              \
    "  traffic.allow                 subnets of the clients that are served\n"                     \
    "  traffic.withdraw              true: BGP withdraws it without a usable backend\n"            \
    "  traffic.self_test             false: no other member tries it as a client\n"                \
    "  traffic.close_offline         true: an offline backend loses its connections\n"             \
    "  traffic.source                what backends see: listen, node or client\n"                  \
    "  traffic.preserve_source       true is the same as traffic.source=client\n"                  \
    "  traffic.with                  another address; both have one holder\n"                      \
    "  traffic.prefer                members that should hold it, in order\n"                      \
    "  user.*                        for your own use\n"                                           \
    "A key such as tcp.443.healthcheck.type concerns only that listen port."

#define KEYS_OF_FORWARD                                                                            \
    "\n"                                                                                           \
    "Keys:\n"                                                                                      \
    "  target_address                for the ports that the forward doesn't list\n"                \
    "  traffic.allow                 subnets of the clients that are served\n"                     \
    "  traffic.source                what backends see: listen, node or client\n"                  \
    "  traffic.preserve_source       true is the same as traffic.source=client\n"                  \
    "  traffic.with                  another address; both have one holder\n"                      \
    "  traffic.prefer                members that should hold it, in order\n"                      \
    "  user.*                        for your own use"

#define KEYS_OF_ADDRESS                                                                            \
    "\n"                                                                                           \
    "Keys:\n"                                                                                      \
    "  healthcheck                   true: only a node whose service passes holds it\n"            \
    "  healthcheck.port              of that service; the check needs it\n"                        \
    "  healthcheck.interval          seconds; 2, or 10 if a count is set\n"                        \
    "  healthcheck.timeout           seconds; without it, up to 30\n"                              \
    "  healthcheck.success_count     good probes until a service passes\n"                         \
    "  healthcheck.failure_count     failed probes until it fails\n"                               \
    "  healthcheck.type              tcp, http, https, udp or dns\n" KEYS_OF_PROBES                \
    "  traffic.self_test             false: no other member tries it as a client\n"                \
    "  traffic.with                  another address; both have one holder\n"                      \
    "  traffic.prefer                members that should hold it, in order\n"                      \
    "  user.*                        for your own use"

#define KEYS_OF_NETWORK                                                                            \
    "\n"                                                                                           \
    "Keys of a lan network:\n"                                                                     \
    "  ipv4.routes                   its listen addresses\n"                                       \
    "  parent                        an interface\n"                                               \
    "  traffic.source                the default of its records\n"                                 \
    "  traffic.announce              arp, bgp or bgp-routes\n"                                     \
    "  traffic.withdraw              the default of its load balancers\n"                          \
    "  traffic.self_test             the default of its records\n"                                 \
    "  traffic.failover_ms           milliseconds, 100 to 10000\n"                                 \
    "  traffic.targets               the subnets of its backends\n"                                \
    "Keys of an uplink (physical) are the first two, and:\n"                                       \
    "  ipv4.gateway                  an address with a prefix length\n"                            \
    "  ipv4.ovn.ranges               addresses for its OVN networks\n"                             \
    "Keys of an OVN network:\n"                                                                    \
    "  network                       its uplink\n"                                                 \
    "  ipv4.address                  an address with a prefix length, auto or none\n"              \
    "  ipv4.nat                      true or false\n"                                              \
    "  ipv4.dhcp                     true or false\n"                                              \
    "  traffic.serve                 true or false\n"                                              \
    "  traffic.source                the default of its records\n"                                 \
    "  traffic.announce              arp, bgp or bgp-routes\n"                                     \
    "  traffic.withdraw              the default of its load balancers\n"                          \
    "  traffic.self_test             the default of its records\n"                                 \
    "  traffic.failover_ms           milliseconds, 100 to 10000\n"                                 \
    "  traffic.targets               the subnets of its backends\n"                                \
    "The ipv4 keys also exist for ipv6. user.* is for your own use. lbctl(1) lists\n"              \
    "more keys."

#define KEYS_OF_SERVER                                                                             \
    "\n"                                                                                           \
    "Keys, which hold for all members:\n"                                                          \
    "  cluster.max_voters            members\n"                                                    \
    "  cluster.max_standby           members\n"                                                    \
    "  cluster.offline_threshold     seconds\n"                                                    \
    "  cluster.join_token_expiry     such as 3H\n"                                                 \
    "  core.remote_token_expiry      such as 3H\n"                                                 \
    "  user.*                        for your own use\n"                                           \
    "\n"                                                                                           \
    "Key of this member, or of the one that --target names:\n"                                     \
    "  core.https_address            the port for clients, such as :8444"

#define KEYS_OF_PROJECT                                                                            \
    "\n"                                                                                           \
    "Keys (lbctl(1) lists more):\n"                                                                \
    "  features.networks             true or false\n"                                              \
    "  limits.networks               a number\n"                                                   \
    "  restricted                    true or false\n"                                              \
    "  restricted.networks.access    networks, with commas\n"                                      \
    "  restricted.networks.uplinks   networks, with commas\n"                                      \
    "  restricted.networks.subnets   UPLINK:SUBNET, with commas\n"                                 \
    "  user.*                        for your own use"

#endif
