/* The table of `lbctl load-balancer`. */
#include "ctl/args.h"
#include "ctl/commands/verb_notes.h"
#include "ctl/verbs.h"

static const struct verb port_verbs[] = {
    {.name = "add",
     .alias = "create",
     .summary = "Add a port to a load balancer",
     .run = verb_port_add,
     .words = "NETWORK LISTEN_ADDRESS PORT BACKEND...",
     .n_words_min = 3,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_DESCRIPTION), WITH(OPTION_BACKEND), WITH(OPTION_TARGET)},
     .notes = NOTES_OF_PORT
     "\n"
     "BACKEND is the name or the target of a backend, or a list of them with commas. A\n"
     "target that no backend has, such as 192.0.2.7:8443, becomes a new backend. green-*\n"
     "stands for all backends whose names now begin with green-.",
     .example = "lbctl lb port add lan 192.0.2.80 tcp:443 192.0.2.7:8443 192.0.2.8:8443"},
    {.name = "list",
     .alias = "ls",
     .summary = "List the ports of a load balancer",
     .run = verb_port_list,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_COLUMNS), WITH(OPTION_LOCAL)},
     .notes = "Columns: p port, b backends, d description.",
     .example = "lbctl lb port list lan 192.0.2.80"},
    {.name = "remove",
     .alias = "rm,delete",
     .summary = "Remove ports from a load balancer",
     .run = verb_port_remove,
     .words = "NETWORK LISTEN_ADDRESS [PORT]",
     .n_words_min = 2,
     .n_words_max = 4,
     .options = {WITH(OPTION_FORCE), WITH(OPTION_TARGET)},
     .force_help = FORCE_OF_PORT_REMOVE,
     .notes = NOTES_OF_PORT_REMOVE,
     .example = "lbctl lb port remove lan 192.0.2.80 tcp:80"},
    {.name = "set",
     .summary = "Change a listen port, or where it leads",
     .run = verb_port_set,
     .words = "NETWORK LISTEN_ADDRESS PORT key=value...",
     .n_words_min = 4,
     .n_words_max = ARGS_PAIRS_MAX,
     .notes = NOTES_OF_PORT
     "A new PORT can replace the first pair. Config keys such as tcp.80.healthcheck.type\n"
     "move with their port.\n"
     "\n"
     "Keys:\n"
     "  listen_port     ports and ranges, with commas\n"
     "  protocol        tcp or udp\n"
     "  target_backend  names or targets, with commas, as for `port add`\n"
     "  target_port     that of all its backends, unless other ports have them, too\n"
     "  description     any text",
     .example = "lbctl lb port set lan 192.0.2.80 tcp:80 tcp:8000\n"
                "lbctl lb port set lan 192.0.2.80 tcp:8000 target_port=9090"},
    {.name = NULL},
};

const struct verb verbs_load_balancer[] = {
    {.name = "backend",
     .summary = "Manage the backends of a load balancer",
     .verbs = verbs_backend},
    {.name = "check",
     .summary = "Test whether clients of a load balancer are served",
     .run = verb_load_balancer_check,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .notes = NOTES_OF_CHECK,
     .example = "lbctl lb check lan 192.0.2.80"},
    {.name = "connections",
     .summary = "List or end the open connections of a load balancer",
     .run = verb_load_balancer_connections,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_ONLY_CLIENT), WITH(OPTION_ONLY_BACKEND), WITH(OPTION_CONNECTION_LIMIT),
                 WITH(OPTION_COLUMNS), WITH(OPTION_END), WITH(OPTION_END_ALL)},
     .notes =
         "Columns: c client, p listen port, b backend, t target, S the source that the target\n"
         "sees, s state, n node, a age. A terminal that is too narrow loses "
         "S.\n" NOTES_OF_CONNECTIONS,
     .example = "lbctl lb connections lan 192.0.2.80\n"
                "lbctl lb connections lan 192.0.2.80 --client 198.51.100.0/24 --backend b1"},
    {.name = "create",
     .alias = "add",
     .summary = "Create a load balancer",
     .run = verb_load_balancer_create,
     .words = "NETWORK LISTEN_ADDRESS [key=value...]",
     .creates_vip = true,
     .n_words_min = 2,
     .n_words_max = SIZE_MAX,
     .first_pair = 2,
     .options = {WITH(OPTION_DESCRIPTION), WITH(OPTION_PORT), WITH(OPTION_BACKEND),
                 WITH(OPTION_TARGET)},
     .notes =
         "Each --port, such as tcp:80 or udp:53,8000-8010, sends to all of --backend, such as\n"
         "192.0.2.4:8080 or [2001:db8::4]:8080. A backend without ports gets the listen ports.\n"
         "Lists give each port its own target port: --port tcp:80,443 --backend\n"
         "192.0.2.4:8080,8443.\n" NOTES_OF_CREATE,
     .keys = OF_LOAD_BALANCER,
     .example = "lbctl lb create lan 192.0.2.83 --port tcp:80 \\\n"
                "    --backend 192.0.2.4:8080 --backend 192.0.2.5:8080 healthcheck=true"},
    {.name = "delete",
     .alias = "rm,remove",
     .summary = "Delete load balancers",
     .run = verb_load_balancer_delete,
     .words = "NETWORK LISTEN_ADDRESS...",
     .n_words_min = 2,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_TARGET)},
     .notes = NOTES_OF_DELETE,
     .example = "lbctl lb delete lan 192.0.2.80"},
    {.name = "edit",
     .summary = "Change a load balancer as YAML",
     .run = verb_load_balancer_edit,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_TARGET)},
     .notes =
         NOTES_OF_EDIT "\nBut a backend keeps its weight, state and backup if you leave them out.\n"
                       "A backend with a lease stays if standard input lacks it.",
     .example = "lbctl lb show lan 192.0.2.80 >lb.yaml\n"
                "lbctl lb edit lan 192.0.2.80 <lb.yaml"},
    {.name = "get",
     .summary = "Print the value of a config key of a load balancer",
     .run = verb_load_balancer_get,
     .words = "NETWORK LISTEN_ADDRESS KEY",
     .n_words_min = 3,
     .n_words_max = 3,
     .options = {WITH(OPTION_PROPERTY), WITH(OPTION_TARGET), WITH(OPTION_LOCAL)},
     .example = "lbctl lb get lan 192.0.2.80 healthcheck"},
    {.name = "info",
     .alias = "stats",
     .summary = "Show the holder, and each backend's health and connections",
     .run = verb_load_balancer_info,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_WATCH)},
     .example = "lbctl lb set lan 192.0.2.80 healthcheck=true\n"
                "lbctl lb info lan 192.0.2.80"},
    {.name = "list",
     .alias = "ls",
     .summary = "List the load balancers of a network, or of all",
     .run = verb_load_balancer_list,
     .words = "[NETWORK]",
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_COLUMNS), WITH(OPTION_LOCAL),
                 WITH(OPTION_PROBLEMS)},
     .notes = "Columns: l listen address, d description, p number of ports, P listen ports,\n"
              "b backends, L location, h holder, H health of the active backends; without NETWORK\n"
              "also e project and n network. The default is ldp, and in a table ldpPb; a terminal\n"
              "that is too narrow loses p, then d. With --problems it is ldphH, and in a table\n"
              "ldbhH. A table with a staged record also has s, traffic.staged.",
     .example = "lbctl lb list --all-projects\n"
                "lbctl lb list --columns lhH\n"
                "lbctl lb list --problems"},
    {.name = "move",
     .summary = "Move the VIP of a load balancer to another member",
     .run = verb_load_balancer_move,
     .words = "NETWORK LISTEN_ADDRESS [MEMBER]",
     .n_words_min = 2,
     .n_words_max = 3,
     .notes = NOTES_OF_MOVE,
     .example = "lbctl lb move lan 192.0.2.80 n2"},
    {.name = "port", .summary = "Manage the ports of a load balancer", .verbs = port_verbs},
    {.name = "set",
     .summary = "Set or remove config keys of a load balancer",
     .run = verb_load_balancer_set,
     .words = "NETWORK LISTEN_ADDRESS key=value...",
     .n_words_min = 3,
     .n_words_max = SIZE_MAX,
     .first_pair = 2,
     .two_words = true,
     .options = {WITH(OPTION_PROPERTY), WITH(OPTION_TARGET)},
     .notes = NOTES_OF_SET,
     .keys = OF_LOAD_BALANCER,
     .example = "lbctl lb set lan 192.0.2.80 healthcheck=true"},
    {.name = "setup",
     .summary = "Print what a backend needs for direct return",
     .run = verb_load_balancer_setup,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_PERMANENT)},
     .notes =
         "The output is a shell script for root on a Linux backend. Without --permanent, which\n"
         "needs systemd there, the settings last until a reboot.",
     .example = "lbctl lb setup lan 192.0.2.80 >backend.sh"},
    {.name = "show",
     .summary = "Show a load balancer",
     .run = verb_load_balancer_show,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_TARGET), WITH(OPTION_LOCAL)},
     .example = "lbctl lb show lan 192.0.2.80"},
    {.name = "unset",
     .summary = "Remove config keys of a load balancer",
     .run = verb_load_balancer_unset,
     .words = "NETWORK LISTEN_ADDRESS KEY...",
     .n_words_min = 3,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_PROPERTY), WITH(OPTION_TARGET)},
     .example = "lbctl lb unset lan 192.0.2.80 healthcheck"},
    {.name = NULL},
};
