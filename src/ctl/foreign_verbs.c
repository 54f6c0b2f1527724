#include "ctl/foreign_verbs.h"

#include "rules/text.h"

/* The first row that matches is used. Both lists have blanks between their words. */
static const struct {
    const char *parents;
    const char *words;
    const char *hint;
} rows[] = {
    {"lbctl", "rollback undo rollout",
     "To take a change back, find its revision with `lbctl history`, and run `lbctl revert "
     "REVISION`"},
    {"lbctl load-balancer cluster", "drain cordon maint maintenance disable evacuate failover",
     "To drain a backend, run `lbctl host drain ADDRESS`, or for one load balancer `lbctl lb "
     "backend drain`. To drain a node, run `lbctl cluster evacuate NAME`"},
    {"lbctl load-balancer cluster", "undrain uncordon unevacuate ready resume enable",
     "To put a backend back, run `lbctl host enable ADDRESS`, or for one load balancer `lbctl lb "
     "backend enable`. To put a node back, run `lbctl cluster restore NAME`"},
    {"backend host", "uncordon ready resume restore up",
     "To send connections again, run `lbctl lb backend enable` or `lbctl host enable`"},
    {"backend host", "cordon maint maintenance evacuate down",
     "The command drain lets open connections finish, and disable ends them. For a node, run "
     "`lbctl cluster evacuate NAME`"},
    {"lbctl load-balancer cluster config", "backup snapshot save dump restore export",
     "To save all records, run `lbctl export FILE`; to restore them, `lbctl import FILE`. For a "
     "backup server, see `lbctl lb backend backup --help`"},
    {"lbctl cluster", "node nodes member members peers",
     "To list the nodes, run `lbctl cluster list`. To take one out, run `lbctl cluster evacuate "
     "NAME`, and later `lbctl cluster restore NAME`"},
    {"lbctl cluster", "move-leader", "To move the leadership, run `lbctl cluster transfer NAME`"},
    {"lbctl load-balancer backend host",
     "top stat stats statistics metrics connections sessions info status health",
     "For the health and the connections of all backends, run `lbctl host list`; for one load "
     "balancer, `lbctl lb info NETWORK LISTEN_ADDRESS`; for problems, `lbctl status`"},
    {"lbctl cluster", "endpoint alarm cluster-info health status",
     "For problems, run `lbctl status`; for the nodes, `lbctl cluster list`"},
    {"lbctl load-balancer",
     "backend backends server servers real_server endpoints pool weight scale",
     "For the servers behind a load balancer, see `lbctl lb backend --help`"},
    {"lbctl load-balancer", "port ports bind listen listener",
     "For the listen ports, see `lbctl lb port --help`"},
    {"lbctl load-balancer", "healthcheck healthchecks check checks",
     "Health checks are config keys: see `lbctl lb set --help`. To test a load balancer now, run "
     "`lbctl lb check NETWORK LISTEN_ADDRESS`"},
    {"lbctl", "service services svc frontend virtual_server vip vrrp vrrp_instance expose",
     "For a VIP with backends, see `lbctl lb --help`; for one whose service runs on the nodes, "
     "`lbctl address --help`"},
    {"lbctl", "get list ls show describe create add put set edit patch delete del remove rm",
     "The kind of record comes first, as in `lbctl lb list` or `lbctl network create`. See `lbctl "
     "--help`"},
    {"load-balancer network forward address project cluster", "describe inspect",
     "The command show prints a record"},
    {"load-balancer backend port", "update change modify patch edit rename move",
     "Use `lbctl lb set` for config keys, `lbctl lb backend set` for a backend, and `lbctl lb port "
     "set` for a port"},
    {"backend port", "show get describe", "The command list prints them"},
    {"lbctl", "reload", "A change takes effect at once. To load a file, run `lbctl apply FILE`"},
    {"lbctl", "log logs events",
     "For past changes, run `lbctl history`; for new ones, `lbctl watch`"},
    {"lbctl", "namespace namespaces ns context",
     "See `lbctl project --help` for the records of teams, and `lbctl remote --help` for other "
     "clusters"},
    {"lbctl", "user role auth", "For clients and their rights, see `lbctl trust --help`"},
};

const char *foreign_verb_hint(const char *parent, const char *word)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (text_in_words(parent, rows[i].parents) && text_in_words(word, rows[i].words)) {
            return rows[i].hint;
        }
    }
    return NULL;
}
