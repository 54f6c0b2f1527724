#include "describe/field_rules.h"

#include "rules/records/frontend.h"
#include "rules/records/load_balancer.h"

#include <string.h>

/* 1 to 65535, in each spelling that the daemon reads. */
#define PORT                                                                                       \
    "\\+?0*([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])"
#define RANGE "\\s*" PORT "(-" PORT ")?\\s*"
#define OCTET "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])"

static const struct field_form ports = {
    RANGE "(," RANGE ")*", "Expected ports from 1 to 65535 and ranges, such as 80,8000-8010.",
    65535};
static const struct field_form address = {
    OCTET "(\\." OCTET "){3}|([0-9A-Fa-f]*:){2,8}[0-9A-Fa-f.]*",
    "Expected an IP address, without a port or a prefix length.", 0};
static const struct field_form weight = {"0*([1-9][0-9]{0,2}|1000)", "Expected 1 to 1000.", 1000};

/* The first row that matches is used. */
static const struct field_rule rules[] = {
    {"backends", "name", .meaning = "The word by which ports and commands name the backend."},
    {"backends", "weight", .form = &weight,
     .meaning = "The backend's share of new connections. Default: 1."},
    {"backends", "state", .words = "active drain off",
     .meaning = "With drain the backend gets no new connections, and off also ends the open ones. "
                "Default: the stored state, or active."},
    {"backends", "backup",
     .meaning = "The backend gets connections only while no other one of its port is usable."},
    {"ports", "protocol", .is_required = true, .words = "tcp udp",
     .meaning = "The transport protocol. HTTP and TLS are tcp."},
    {"ports", "listen_port", .is_required = true, .form = &ports,
     .meaning = "The ports and ranges to which clients connect, with commas."},
    {"ports", "target_backend", .meaning = "The names of the backends that get the clients."},
    {"ports", "snat", .meaning = "Incus' option for the forwards of a bridge."},
    {"network", "type", .meaning = "The type of a new network: lan for VIPs on the local network."},
    {"certificate", "name", .meaning = "The client's name in lists and in the history."},
    {"certificate", "fingerprint", .is_required = true,
     .meaning = "The SHA-256 of the certificate."},
    {"certificate", "type", .meaning = "The client's rights: client, read-only or metrics."},
    {"certificate", "restricted", .meaning = "The client may use only its projects."},
    {"certificate", "projects", .meaning = "The projects of a restricted client."},
    {"certificate", "certificate", .meaning = "The certificate as PEM."},
    {"cluster-group", "members", .meaning = "The names of the group's members."},
    {NULL, "name", .is_required = true, .meaning = "The name of the record."},
    {NULL, "project", .meaning = "The project of the record. Default: the current one."},
    {NULL, "network", .is_required = true,
     .meaning = "The network whose routes contain the listen address."},
    {NULL, "listen_address", .is_required = true, .form = &address,
     .meaning = "The VIP: the IP address to which clients connect."},
    {NULL, "description", .meaning = "Any text."},
    {NULL, "config",
     .meaning = "The options. Keys that begin with \"user.\" are for your own use."},
    {NULL, "backends", .n_items_max = LB_BACKENDS_MAX,
     .meaning = "The servers. Each gets clients from the ports that name it."},
    {NULL, "ports", .n_items_max = FRONTEND_PORTS_MAX,
     .meaning = "The listen ports, and where they lead."},
    {NULL, "target_address", .is_required = true, .form = &address,
     .meaning = "The server's IP address, of the same family as the listen address."},
    {NULL, "target_port", .form = &ports,
     .meaning = "The server's port, or one for each listen port. Default: the listen ports."},
};

const struct field_rule *field_rule_find(const char *parent, const char *name)
{
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (strcmp(rules[i].name, name) == 0 &&
            (rules[i].parent == NULL || strcmp(rules[i].parent, parent) == 0)) {
            return &rules[i];
        }
    }
    return NULL;
}
