/* The keys of the server and of the cluster's members. */
#include "rules/keys/keys.h"
#include "rules/records/server_config.h"

const struct config_rule keys_of_server[] = {
    {"cluster.max_voters", OF_SERVER, KEY_VOTERS, .low = 1, .high = 9, .fallback = "3",
     .meaning =
         "The number of members that vote in Raft; a write needs a quorum (majority) of them."},
    {"cluster.max_standby", OF_SERVER, KEY_STANDBYS, .low = 0, .high = 5, .fallback = "2",
     .meaning = "The number of stand-bys: non-voting members that replicate the database and can "
                "replace a failed voter."},
    {"cluster.offline_threshold", OF_SERVER, KEY_THRESHOLD, .low = 2, .high = 3600, .fallback = "5",
     .unit = "seconds",
     .meaning = "The seconds without a heartbeat after which a member is OFFLINE, and another "
                "member replaces it as a voter."},
    {SERVER_CONFIG_JOIN_TOKEN_EXPIRY, OF_SERVER, KEY_EXPIRY, .fallback = "3H",
     .meaning = "How long a token for joining the cluster is valid."},
    {SERVER_CONFIG_REMOTE_TOKEN_EXPIRY, OF_SERVER, KEY_EXPIRY, .default_note = "no limit",
     .meaning = "How long the token for a new API client is valid."},
    {SERVER_CONFIG_CORE_ADDRESS, OF_SERVER, KEY_LISTEN_ADDRESS, .default_note = "no port is open",
     .meaning = "The address at which this member serves the API over HTTPS, such as :8444."},
    {SERVER_CONFIG_CLUSTER_ADDRESS, OF_SERVER, KEY_MEMBER_ADDRESS,
     .default_note = "set automatically when the member creates or joins a cluster",
     .meaning = "The address at which the other members reach this member."},
    {0},
};

const struct config_rule keys_of_incus_cluster[] = {
    {"scheduler.instance", OF_MEMBER, .words = "all group manual",
     .meaning = "Which new instances the member gets."},
    {"network.ovn.ca_cert", OF_SERVER, .meaning = "The certificate of OVN's authority."},
    {"network.ovn.client_cert", OF_SERVER,
     .meaning = "The certificate with which to connect to OVN."},
    {"network.ovn.integration_bridge", OF_SERVER,
     .meaning = "The bridge of Open vSwitch that OVN uses."},
    {"network.ovn.northbound_connection", OF_SERVER,
     .meaning = "Where OVN's northbound database is."},
    {"network.ovs.connection", OF_SERVER, .meaning = "Where the database of Open vSwitch is."},
    {0},
};
