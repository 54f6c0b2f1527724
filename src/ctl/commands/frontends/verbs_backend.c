/* The table of `lbctl load-balancer backend`. */
#include "ctl/args.h"
#include "ctl/commands/verb_notes.h"
#include "ctl/verbs.h"

#define NOTES_OF_BACKEND                                                                           \
    "BACKEND is a name. If no backend has it, it is ADDRESS or ADDRESS:PORTS, and stands\n"        \
    "for all backends with that target."

const struct verb verbs_backend[] = {
    {.name = "add",
     .alias = "create",
     .summary = "Add a backend to a load balancer",
     .run = verb_backend_add,
     .words = "NETWORK LISTEN_ADDRESS [NAME] TARGET",
     .n_words_min = 3,
     .n_words_max = 5,
     .options = {WITH(OPTION_DESCRIPTION), WITH(OPTION_PORT), WITH(OPTION_WEIGHT),
                 WITH(OPTION_BACKUP), WITH(OPTION_ADD_IF_NEEDED), WITH(OPTION_TARGET)},
     .notes = NOTES_OF_TARGET
     "After a NAME, the ports can also be a further word, as in Incus.\n"
     "\n"
     "The backend joins the ports of --port. Without that option it joins all ports, or\n"
     "none if it has a NAME.",
     .example = "lbctl lb backend add lan 192.0.2.80 192.0.2.6:8080 --weight 2\n"
                "lbctl lb backend add lan 192.0.2.80 b2 192.0.2.5:8080 --port tcp:80"},
    {.name = "backup",
     .summary = "Make a backend a backup, or an ordinary one",
     .run = verb_backend_backup,
     .words = "NETWORK LISTEN_ADDRESS BACKEND BOOLEAN",
     .n_words_min = 4,
     .n_words_max = 4,
     .notes = "BOOLEAN is true or false. A backup gets connections only while no other backend of\n"
              "its port is usable.\n" NOTES_OF_BACKEND,
     .example = "lbctl lb backend backup lan 192.0.2.80 b1 false"},
    {.name = "disable",
     .summary = "End the connections of a backend, and send it none",
     .run = verb_backend_disable,
     .words = "NETWORK LISTEN_ADDRESS BACKEND",
     .n_words_min = 3,
     .n_words_max = 3,
     .notes = NOTES_OF_BACKEND,
     .example = "lbctl lb backend disable lan 192.0.2.80 b1"},
    {.name = "drain",
     .summary = "Send a backend no new connections",
     .run = verb_backend_drain,
     .words = "NETWORK LISTEN_ADDRESS BACKEND",
     .n_words_min = 3,
     .n_words_max = 3,
     .options = {WITH(OPTION_WAIT_DRAINED)},
     .notes = "Its open connections go on.\n" NOTES_OF_BACKEND,
     .example = "lbctl lb backend drain lan 192.0.2.80 192.0.2.4"},
    {.name = "enable",
     .alias = "undrain",
     .summary = "Send a backend connections again",
     .run = verb_backend_enable,
     .words = "NETWORK LISTEN_ADDRESS BACKEND",
     .n_words_min = 3,
     .n_words_max = 3,
     .notes = NOTES_OF_BACKEND,
     .example = "lbctl lb backend enable lan 192.0.2.80 b1"},
    {.name = "list",
     .alias = "ls",
     .summary = "List the backends of a load balancer",
     .run = verb_backend_list,
     .words = "NETWORK LISTEN_ADDRESS",
     .n_words_min = 2,
     .n_words_max = 2,
     .options = {WITH(OPTION_COLUMNS), WITH(OPTION_LOCAL)},
     .notes = "Columns: n name, t target, p ports, s state, w weight, b backup, l the seconds\n"
              "of a lease, d description. Only a table with such a backend has l by default.\n"
              "`lbctl lb info` shows their health and their connections.",
     .example = "lbctl lb backend list lan 192.0.2.80"},
    {.name = "register",
     .summary = "Keep a backend registered while its server runs",
     .run = verb_backend_register,
     .words = "NETWORK LISTEN_ADDRESS [NAME] TARGET [-- COMMAND...]",
     .n_words_min = 3,
     .n_words_max = 4,
     .takes_command = true,
     .options = {WITH(OPTION_DESCRIPTION), WITH(OPTION_PORT), WITH(OPTION_WEIGHT),
                 WITH(OPTION_BACKUP), WITH(OPTION_TTL), WITH(OPTION_DRAIN_TIMEOUT),
                 WITH(OPTION_NO_PROBE), WITH(OPTION_ONCE)},
     .notes = NOTES_OF_TARGET
     "The backend joins the ports of --port, or else all, and gets clients once its server\n"
     "listens. lbctl renews its lease until it gets a signal, or until COMMAND ends.\n"
     "\n"
     "At SIGTERM or Ctrl-C, lbctl drains and removes the backend, and only then passes the\n"
     "signal to COMMAND. A second signal ends the drain. The exit code is that of COMMAND:\n"
     "  lbctl lb backend register lan 192.0.2.80 192.0.2.7:8080 -- ./server",
     .example = "lbctl lb backend register lan 192.0.2.80 192.0.2.8:8080 --once --ttl 60"},
    {.name = "remove",
     .alias = "rm,delete",
     .summary = "Remove a backend; one in use needs --detach",
     .run = verb_backend_remove,
     .words = "NETWORK LISTEN_ADDRESS BACKEND",
     .n_words_min = 3,
     .n_words_max = 3,
     .options = {WITH(OPTION_DETACH), WITH(OPTION_REMOVE_IF_NEEDED), WITH(OPTION_TARGET)},
     .notes = NOTES_OF_BACKEND,
     .example = "lbctl lb backend remove lan 192.0.2.80 spare --detach"},
    {.name = "set",
     .summary = "Change a backend's address, port, weight or name",
     .run = verb_backend_set,
     .words = "NETWORK LISTEN_ADDRESS BACKEND key=value...",
     .n_words_min = 4,
     .n_words_max = ARGS_PAIRS_MAX,
     .notes = NOTES_OF_BACKEND
     " For target_port and name, it must match only one.\n"
     "A new target, such as 192.0.2.4:9090, can replace the first pair. A name that was\n"
     "made of the target changes with it.\n"
     "\n"
     "Keys:\n"
     "  target_address  an IP address\n"
     "  target_port     one port, one for each listen port, or empty: the listen ports\n"
     "  weight          1 to 1000\n"
     "  backup          true or false\n"
     "  name            a word\n"
     "  description     any text",
     .example = "lbctl lb backend set lan 192.0.2.80 192.0.2.4:8080 target_port=9090"},
    {.name = "wait",
     .summary = "Wait until a drained backend has no connection left",
     .run = verb_backend_wait,
     .words = "NETWORK LISTEN_ADDRESS BACKEND",
     .n_words_min = 3,
     .n_words_max = 3,
     .notes = "Exits with 4 after --timeout, and with 1 if the backend is active or is "
              "removed.\n" NOTES_OF_BACKEND,
     .example = "lbctl lb backend drain lan 192.0.2.80 b1\n"
                "lbctl lb backend wait lan 192.0.2.80 b1 --timeout 1 ||\n"
                "    lbctl lb backend disable lan 192.0.2.80 b1"},
    {.name = "weight",
     .summary = "Set a backend's share of new connections",
     .run = verb_backend_weight,
     .words = "NETWORK LISTEN_ADDRESS BACKEND WEIGHT",
     .n_words_min = 4,
     .n_words_max = 4,
     .notes = "WEIGHT is 1 to 1000. A new backend has 1.\n" NOTES_OF_BACKEND,
     .example = "lbctl lb backend weight lan 192.0.2.80 b1 3"},
    {.name = NULL},
};
