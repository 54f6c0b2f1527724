/* The table of `lbctl host`. */
#include "ctl/verbs.h"

#define NOTES_OF_HOST                                                                              \
    "It changes all load balancers of the project in one transaction. More than 1,000 need\n"      \
    "several; if one fails, repeat the command. A forward can't be drained or disabled."

const struct verb verbs_host[] = {
    {.name = "disable",
     .summary = "End the connections of a host, and send it none",
     .run = verb_host_disable,
     .words = "ADDRESS",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_WAIT_DRAINED)},
     .notes = NOTES_OF_HOST,
     .example = "lbctl host disable 192.0.2.4"},
    {.name = "drain",
     .summary = "Send a host no new connections",
     .run = verb_host_drain,
     .words = "ADDRESS",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_WAIT_DRAINED)},
     .notes = "Its open connections go on. Disabled backends stay so.\n" NOTES_OF_HOST,
     .example = "lbctl host drain 192.0.2.4 --wait --timeout 600"},
    {.name = "enable",
     .alias = "undrain",
     .summary = "Send a host connections again",
     .run = verb_host_enable,
     .words = "ADDRESS",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_ALL), WITH(OPTION_WAIT_ONLINE)},
     .notes = "It ends drains, also those of single backends. It names disabled backends, and\n"
              "leaves them unless --all is given. Offline targets get no connections yet.\n"
              "With --wait it exits with 4 after --timeout, and with 1 if no backend is "
              "active.\n" NOTES_OF_HOST,
     .example = "lbctl host enable 192.0.2.4 --all\n"
                "lbctl host enable 192.0.2.4 --wait --timeout 600"},
    {.name = "list",
     .alias = "ls",
     .summary = "List the hosts, or the load balancers of one",
     .run = verb_host_list,
     .words = "[ADDRESS]",
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_COLUMNS), WITH(OPTION_LOCAL)},
     .notes =
         "Columns: a address, l load balancers, f forwards, s states of the backends, H their\n"
         "health, o open connections, r new ones a second, which takes a second to measure.\n"
         "With ADDRESS, a row is a load balancer or a forward. It has e project, n network,\n"
         "l listen address and b backends in place of l and f. A terminal that is too narrow\n"
         "loses f or b.",
     .example = "lbctl host list\n"
                "lbctl host list 192.0.2.4"},
    {.name = "wait",
     .summary = "Wait until a drained host has no connection left",
     .run = verb_host_wait,
     .words = "ADDRESS",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_ALL_PROJECTS)},
     .notes =
         "Exits with 4 after --timeout, and with 1 if one of the host's backends is active or\n"
         "all are removed. It doesn't wait for forwards.",
     .example = "lbctl host drain 192.0.2.4\n"
                "lbctl host wait 192.0.2.4 --timeout 600 || lbctl host disable 192.0.2.4\n"
                "lbctl host enable 192.0.2.4 --all"},
    {.name = NULL},
};
