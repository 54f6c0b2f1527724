/* The first level of the table of verbs. */
#include "ctl/verbs.h"

#define NOTES_OF_EXPORT                                                                            \
    "Saves all projects, networks, load balancers, forwards, floating addresses, cluster\n"        \
    "groups, trusted certificates and the server's settings, as of one moment, for `lbctl\n"       \
    "import`. An existing FILE is replaced once the new one is complete. Without FILE, or with\n"  \
    "-, writes to standard output.\n"                                                              \
    "\n"                                                                                           \
    "A FILE *.yaml or *.yml gets YAML, which `lbctl apply` reads, too. Any other gets JSON.\n"     \
    "--format yaml writes shorter documents, only for `lbctl apply`. They are no exact backup.\n"  \
    "--project saves only that project, its networks with their records, and their uplinks.\n"     \
    "--local saves this member's own copy, which needs no majority of the members, and shows\n"    \
    "the time of its newest change."

#define NOTES_OF_IMPORT                                                                            \
    "A FILE (-: standard input) is JSON or YAML: an export of `lbctl export`, a preseed of\n"      \
    "Incus, or what Incus' API returns: an array of projects, an array of networks, an\n"          \
    "object whose keys are PROJECT/NETWORK and whose values are arrays of load balancers,\n"       \
    "or one object with any of these as \"projects\", \"networks\" and \"load_balancers\",\n"      \
    "and in the form of load balancers \"forwards\" and floating \"addresses\".\n"                 \
    "\n"                                                                                           \
    "With --incus-dump, a FILE is the output of `incus admin sql global .dump` or of `lbctl\n"     \
    "sql .dump`. A dump of Incus may not be exact for text with several line ends; the\n"          \
    "import names each such record.\n"                                                             \
    "\n"                                                                                           \
    "Records of exports, dumps and Incus' API are stored as they are. Other records are\n"         \
    "checked and completed like new ones. Unmanaged, pending, macvlan and sriov networks\n"        \
    "are skipped. --dry-run makes the same checks and changes nothing.\n"                          \
    "\n"                                                                                           \
    "Nothing is sent unless all files are well-formed and, with --project, contain no other\n"     \
    "project. An error with one record doesn't stop the others. An existing record is kept:\n"     \
    "if it differs, that is an error, unless --update replaces it. An interrupted import\n"        \
    "can be repeated."

#define NOTES_OF_APPLY                                                                             \
    "A FILE (-: standard input) has YAML or JSON documents, in any order. A DIRECTORY stands\n"    \
    "for its files *.yaml, *.yml and *.json, and those of its subdirectories. A document is\n"     \
    "a record, or a list of records. Its kind is server, cluster-group, certificate, project,\n"   \
    "network, load-balancer, forward or address:\n"                                                \
    "\n"                                                                                           \
    "  kind: load-balancer\n"                                                                      \
    "  network: lan\n"                                                                             \
    "  listen_address: 192.0.2.80\n"                                                               \
    "  backends:\n"                                                                                \
    "  - {name: a, target_address: 192.0.2.4, target_port: 8080}\n"                                \
    "  ports:\n"                                                                                   \
    "  - {protocol: tcp, listen_port: 80, target_backend: [a]}\n"                                  \
    "\n"                                                                                           \
    "`lbctl export --format yaml` prints the existing records in this form.\n"                     \
    "\n"                                                                                           \
    "Nothing is changed unless all records are valid. Up to 1,000 changes and 1 MiB are\n"         \
    "one transaction. Values that the daemon filled in stay, and so does the state of a\n"         \
    "backend if the file names none. With --project, only uplinks may name another project,\n"     \
    "and --prune deletes only in that one. A record that exists already joins the set of --set\n"  \
    "only with --adopt."

#define NOTES_OF_DIFF                                                                              \
    "Takes the same files as `lbctl apply`, and changes nothing. The daemon checks each\n"         \
    "change. The exit code is 0 if the records match the files, and 5 if they differ."

static const struct verb root_verbs[] = {
    {.name = "network",
     .alias = "net",
     .heading = "load balancing",
     .summary = "Manage networks: the pools of addresses for VIPs",
     .verbs = verbs_network},
    {.name = "load-balancer",
     .alias = "lb",
     .summary = "Manage load balancers: a VIP, its ports and backends",
     .verbs = verbs_load_balancer},
    {.name = "address",
     .summary = "Manage floating addresses: VIPs for services that run on the nodes",
     .verbs = verbs_address,
     .example = "lbctl address list lan"},
    {.name = "forward",
     .alias = "fwd",
     .summary = "Manage forwards: ports of a VIP that go to one host",
     .verbs = verbs_forward,
     .example = "lbctl forward list lan"},
    {.name = "host",
     .summary = "Drain and enable a backend's address in all load balancers",
     .verbs = verbs_host},
    {.name = "status",
     .heading = "monitoring",
     .summary = "Show problems, members, holders of addresses and failed backends",
     .run = verb_status_show,
     .options = {WITH(OPTION_CHECK), WITH(OPTION_READY), WITH(OPTION_IS_MEMBER),
                 WITH(OPTION_WAIT_READY), WITH(OPTION_WATCH)},
     .no_project = true,
     .words = "",
     .notes = "Long lists are shortened; --format json has up to 100 items of each. If no leader\n"
              "answers within 0.7 s, or within --timeout, it shows this member's own view.\n"
              "--wait also waits until the nodes have copied each other's open connections. If\n"
              "--timeout ends that wait, it only warns.",
     .example = "lbctl status --check"},
    {.name = "watch",
     .summary = "Print each change of the records as it happens",
     .run = verb_watch_follow,
     .words = "",
     .options = {WITH(OPTION_ALL_PROJECTS), WITH(OPTION_KIND), WITH(OPTION_NETWORK),
                 WITH(OPTION_SINCE), WITH(OPTION_HISTORY)},
     .notes =
         "Prints the revision, type, kind, name and description of each change, until it is\n"
         "interrupted. --format json prints the lines of /2.0/watch, with whole records.\n"
         "\n"
         "After a lost connection it goes on where it was. If the daemon no longer has the\n"
         "changes, it prints a reset and all records. --timeout is the silence after which it\n"
         "connects again (default: 5).",
     .example = "lbctl watch --since 0 | head -n 3"},
    {.name = "history",
     .summary = "Show who changed which record, and past errors",
     .run = verb_history_show,
     .no_project = true,
     .words = "[NETWORK] [LISTEN_ADDRESS]",
     .n_words_max = 2,
     .options = {WITH(OPTION_HISTORY_KIND), WITH(OPTION_HISTORY_SINCE), WITH(OPTION_BY),
                 WITH(OPTION_REVISION), WITH(OPTION_LIMIT), WITH(OPTION_LOCAL)},
     .notes = "Prints the newest change first, field by field. It shows all projects, unless\n"
              "--project is given. The daemon's own changes are moves of addresses (holder),\n"
              "results of health checks (health), and the begins and ends of errors,\n"
              "diversions and warnings about members (problem).",
     .example = "lbctl history --by user --limit 10"},
    {.name = "ui",
     .summary = "Serve the web page to a browser on this machine",
     .run = verb_ui_serve,
     .no_project = true,
     .words = "[PORT]",
     .n_words_max = 1,
     .options = {WITH(OPTION_KEEP_TOKEN)},
     .notes = "Prints a link to 127.0.0.1 with a new token, and runs until it is interrupted. The\n"
              "page has your rights. Without PORT, it takes a free one.\n"
              "\n"
              "With --keep-token, bookmarks and open tabs survive a restart. The token is then in\n"
              "~/.config/lbctl/ui; delete its file for a new one. Use it only if you trust the\n"
              "machine's other users: one who takes PORT between two runs gets the token.",
     .example = "lbctl ui 8080"},
    {.name = "apply",
     .heading = "files, backups and undoing",
     .summary = "Make the records match files",
     .run = verb_apply_files,
     .words = "FILE|DIRECTORY|-...",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_DRY_RUN), WITH(OPTION_SET), WITH(OPTION_PRUNE), WITH(OPTION_ADOPT)},
     .notes = NOTES_OF_APPLY,
     .example = "lbctl export --format yaml web.yaml\n"
                "lbctl apply web.yaml"},
    {.name = "diff",
     .summary = "Show what apply would change, field by field",
     .run = verb_diff_files,
     .words = "FILE|DIRECTORY|-...",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_SET), WITH(OPTION_PRUNE), WITH(OPTION_ADOPT)},
     .notes = NOTES_OF_DIFF,
     .example = "lbctl export --format yaml web.yaml\n"
                "lbctl diff web.yaml"},
    {.name = "convert",
     .summary = "Make a file for apply from those of keepalived and HAProxy",
     .run = verb_convert_files,
     .no_project = true,
     .no_client = true,
     .words = "FILE...|-",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_VIP), WITH(OPTION_ACCEPT), WITH(OPTION_HOST), WITH(OPTION_DEFINE),
                 WITH(OPTION_CHECK_PORT), WITH(OPTION_PREFER), WITH(OPTION_SOURCE),
                 WITH(OPTION_RESOLVE), WITH(OPTION_KEEP_HAPROXY), WITH(OPTION_CONFIG_ID),
                 WITH(OPTION_OTHER_PRIORITY), WITH(OPTION_NEW_NETWORK), WITH(OPTION_STAGE),
                 WITH(OPTION_LOCAL_FILES), WITH(OPTION_EMPTY_INCLUDES)},
     .notes = "Prints YAML, and names each line that isn't carried over. It needs no daemon, and\n"
              "runs nothing. If a loss is unsafe or a fact is missing, it prints no YAML, names\n"
              "the option to give, and exits with 1.\n"
              "\n"
              "Write NODE=FILE for the files of each node, so that their priorities count.\n"
              "\n"
              "The options from --vip to --prefer may be repeated. For one VIP only, write\n"
              "--check-port VIP=PORT or --prefer VIP=NODE. --host NAME= leaves a server out.",
     .example = "lbctl convert --vip 192.0.2.80 haproxy.cfg >lbstate.yaml"},
    {.name = "export",
     .summary = "Save all records to a file",
     .run = verb_export_records,
     .no_project = true,
     .words = "[FILE]",
     .n_words_max = 1,
     .options = {WITH(OPTION_LOCAL)},
     .notes = NOTES_OF_EXPORT,
     .example = "lbctl export backup.json"},
    {.name = "import",
     .summary = "Create records from files",
     .run = verb_import_files,
     .words = "FILE...|-",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_UPDATE), WITH(OPTION_CONNECTIONS), WITH(OPTION_INCUS_DUMP),
                 WITH(OPTION_DRY_RUN)},
     .notes = NOTES_OF_IMPORT,
     .example = "lbctl import --dry-run backup.json"},
    {.name = "revert",
     .summary = "Take the changes of one revision back",
     .run = verb_revert_revision,
     .no_project = true,
     .words = "REVISION",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_DRY_RUN), WITH(OPTION_FORCE_REVERT)},
     .notes =
         "`lbctl history` shows the revisions. The command prints its plan, and carries it out\n"
         "in one transaction. It changes nothing if one of the records has changed since. More\n"
         "than 1,000 records need several transactions; if one fails, repeat the command.",
     .example = "lbctl revert --dry-run 812"},
    {.name = "take-over",
     .heading = "a migration",
     .summary = "Serve staged VIPs as soon as keepalived lets them go",
     .run = verb_take_over,
     .words = "[NETWORK [LISTEN_ADDRESS...]]",
     .n_words_max = SIZE_MAX,
     .options = {WITH(OPTION_FORCE)},
     .force_help = "Also if a check fails",
     .notes =
         "It runs the checks of each staged VIP of the project, and then waits while you stop\n"
         "the other program. The node that had a VIP serves it. --timeout limits the wait\n"
         "(default: 600).",
     .example = "lbctl take-over lan"},
    {.name = "give-back",
     .summary = "Stage VIPs again as soon as keepalived takes them",
     .run = verb_give_back,
     .words = "[NETWORK [LISTEN_ADDRESS...]]",
     .n_words_max = SIZE_MAX,
     .notes = "It waits while you start the other program. lbstate serves each VIP of the project\n"
              "until that program has it. --timeout limits the wait (default: 600).",
     .example = "lbctl give-back lan 192.0.2.80"},
    {.name = "cluster",
     .heading = "the cluster",
     .summary = "Manage the members of the cluster: the nodes",
     .verbs = verbs_cluster,
     .no_project = true},
    {.name = "config",
     .summary = "Manage the settings of the server",
     .verbs = verbs_config,
     .no_project = true},
    {.name = "project",
     .heading = "teams and remote access",
     .summary = "Manage projects",
     .verbs = verbs_project,
     .no_project = true},
    {.name = "trust",
     .summary = "Manage the clients that may use HTTPS",
     .verbs = verbs_trust,
     .no_project = true},
    {.name = "remote",
     .summary = "Manage the clusters that lbctl reaches over HTTPS",
     .verbs = verbs_remote,
     .no_client = true},
    {.name = "query",
     .heading = "other tasks",
     .summary = "Send a request to the daemon and print the answer as JSON",
     .run = verb_query_send,
     .no_project = true,
     .words = "PATH",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = {WITH(OPTION_REQUEST), WITH(OPTION_DATA), WITH(OPTION_DATA_FILE), WITH(OPTION_RAW),
                 WITH(OPTION_WAIT)},
     .notes =
         "An example of PATH is /1.0/networks?recursion=1&project=web. With --raw the exit code\n"
         "is 0 also if the answer is an error.",
     .example = "lbctl query \"/1.0/networks?recursion=1\""},
    {.name = "sql",
     .summary = "Run SQL in the daemon's database",
     .run = verb_sql_run,
     .no_project = true,
     .words = "QUERY|-|.dump|.schema|.tables",
     .n_words_min = 1,
     .n_words_max = 1,
     .notes =
         ".dump prints the whole database as SQL, .schema its schema, .tables the names of its\n"
         "tables.\n"
         "\n"
         "QUERY (-: standard input) is one or more statements, of which all are run or none.\n"
         "Statements that write bypass all checks of records: use them for repairs only. The\n"
         "daemon logs them with your user name.",
     .example = "lbctl sql \"SELECT name FROM projects\""},
    {.name = "version",
     .summary = "Show the versions of lbctl and of the daemon",
     .run = verb_version_show,
     .no_project = true,
     .words = "",
     .example = "lbctl version"},
    {.name = HELP_VERB, .summary = "Show help for a command, as COMMAND --help"},
    {.name = NULL},
};

const struct verb verb_root = {
    .name = "lbctl",
    .summary = "Manages the load balancers of lbstated",
    .verbs = root_verbs,
    .options = {WITH(OPTION_VERSION)},
    .notes = "Everyday tasks:\n"
             "  lbctl lb port ...       add, list, set or remove listen ports\n"
             "  lbctl lb backend ...    add, list, set, drain, enable or remove backends\n"
             "  lbctl lb set            tune the health checks and the balancing\n"
             "  lbctl lb info           see the health and the statistics of backends\n"
             "  lbctl cluster evacuate  take a node out; `cluster restore` puts it back\n"
             "  lbctl export all.yaml   make a backup, which import and apply read\n"
             "\n"
             "Exit codes:\n"
             "  0  success\n"
             "  1  the daemon refused the request, or a file or a record in it is invalid\n"
             "  2  wrong usage; nothing was sent\n"
             "  3  the daemon can't be reached; this request, and any that would have\n"
             "     followed, wasn't carried out\n"
             "  4  no answer in time, or the outcome is unknown; check the records before you\n"
             "     repeat the command\n"
             "  5  only diff: the records differ from the files",
    .example = "lbctl network create lan --type lan ipv4.routes=192.0.2.80/28\n"
               "lbctl lb create lan 192.0.2.80 --port tcp:80 \\\n"
               "    --backend 192.0.2.4:8080 --backend 192.0.2.5:8080 healthcheck=true\n"
               "lbctl status",
};
