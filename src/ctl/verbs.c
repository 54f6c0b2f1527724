#include "ctl/verbs.h"

#include "ctl/args.h"
#include "ctl/files/apply_notes.h"
#include "ctl/files/transfer_notes.h"

#include <stdbool.h>
#include <string.h>

#define TEXT_OF(NUMBER)  TEXT_OF_(NUMBER)
#define TEXT_OF_(NUMBER) #NUMBER

const struct option_info option_table[OPTION_MAX] = {
    [OPTION_HELP] = {"help", 'h', NULL, "Show help for this command"},
    [OPTION_SOCKET] = {"socket", '\0', "PATH",
                       "The socket of lbstated (default: $LBSTATE_SOCKET,\n"
                       "else " LBSTATE_SOCKET_DEFAULT ")"},
    [OPTION_PROJECT] = {"project", '\0', "PROJECT",
                        "The project to work in (default: $LBSTATE_PROJECT, else that of\n"
                        "`lbctl project switch`, else default)"},
    [OPTION_TIMEOUT] = {"timeout", '\0', "SECONDS",
                        "Time to wait for each answer, 1 to " TEXT_OF(
                            ARGS_TIMEOUT_S_MAX) "\n"
                                                "(default: 60)"},
    [OPTION_FORMAT] = {"format", 'f', "FORMAT",
                       "table, compact, csv, markdown, json or yaml, with\n"
                       "\",header\" or \",noheader\" appended if needed;\n"
                       "csv,raw doesn't guard against formulas"},
    [OPTION_DESCRIPTION] = {"description", '\0', "TEXT", "A description of the record"},
    [OPTION_TYPE] = {"type", 't', "TYPE", "lan, ovn, physical or bridge (default: the daemon's)"},
    [OPTION_PROPERTY] = {"property", 'p', NULL,
                         "A property, such as description, not a config key"},
    [OPTION_FORCE] = {"force", 'f', NULL,
                      "Remove all matching ports, an unreachable member, a project in use"},
    [OPTION_UPDATE] = {"update", '\0', NULL, "Replace records that exist and differ"},
    [OPTION_CONNECTIONS] = {"connections", '\0', "NUMBER",
                            "1 to 256; has no effect, because records are sent in batches"},
    [OPTION_ALL_PROJECTS] = {"all-projects", '\0', NULL, "List the records of all projects"},
    [OPTION_INCUS_DUMP] = {"incus-dump", '\0', NULL, "The files are dumps of Incus' database"},
    [OPTION_QUIET] = {"quiet", 'q', NULL, "Print neither results of changes nor progress"},
    [OPTION_COLUMNS] = {"columns", 'c', "LETTERS", "The columns of the table, in this order"},
    [OPTION_CONFIG] = {"config", 'c', "KEY=VALUE", "A config key; can be given several times"},
    [OPTION_REQUEST] = {"request", 'X', "METHOD", "GET (the default), POST, PUT, PATCH or DELETE"},
    [OPTION_DATA] = {"data", 'd', "JSON", "The body of the request"},
    [OPTION_KIND] = {"kind", '\0', "KIND",
                     "Only project, network, load-balancer, forward, holder\n"
                     "or health, or several with commas"},
    [OPTION_NETWORK] = {"network", '\0', "NETWORK", "Only this network and the records in it"},
    [OPTION_SINCE] = {"since", '\0', "REVISION", "Begin after this revision; 0: with all records"},
    [OPTION_HISTORY] = {"history", '\0', "HISTORY", "The history that --since belongs to"},
    [OPTION_PORT] = {"port", '\0', "PORTS", "Such as tcp:80; can be given several times"},
    [OPTION_BACKEND] = {"backend", '\0', "ADDRESS",
                        "Such as 192.0.2.4:8080; can be given several times"},
    [OPTION_WEIGHT] = {"weight", '\0', "WEIGHT", "The share of new connections, 1 to 1000"},
    [OPTION_BACKUP] = {"backup", '\0', NULL, "Use the backend only while no other one is usable"},
    [OPTION_DETACH] = {"detach", '\0', NULL, "Also take the backend out of the ports that use it"},
    [OPTION_TARGET] = {"target", '\0', "MEMBER", "The member of the cluster to use"},
    [OPTION_RAW] = {"raw", '\0', NULL, "Print the whole answer, also if it is an error"},
    [OPTION_WAIT] = {"wait", '\0', NULL, "No effect; for scripts written for incus"},
    [OPTION_VERSION] = {"version", '\0', NULL, "Print the version of lbctl"},
    [OPTION_DATA_FILE] = {"data-file", '\0', "FILE", "Read the body from FILE (-: standard input)"},
    [OPTION_LOCAL] = {"local", '\0', NULL, "Use this member's own copy; needs no majority"},
    [OPTION_DRY_RUN] = {"dry-run", '\0', NULL, "Only show what would change"},
    [OPTION_SET] = {"set", '\0', "NAME", "The set that owns the records that are created"},
    [OPTION_PRUNE] = {"prune", '\0', NULL, "Delete the set's records that the files lack"},
    [OPTION_ADOPT] = {"adopt", '\0', NULL, "Add existing records of the files to the set"},
    [OPTION_CHECK] = {"check", '\0', NULL, "Exit with 1 unless all addresses and ports are served"},
};

static const struct verb root_verbs[] = {
    {.name = "apply",
     .summary = "Make the records match files",
     .run = verb_apply_files,
     .words = "FILE|DIRECTORY|-...",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_SET) | OPTION_BIT(OPTION_PRUNE) |
                OPTION_BIT(OPTION_ADOPT),
     .notes = NOTES_OF_APPLY,
     .example = "lbctl export --format yaml web.yaml\n"
                "lbctl apply web.yaml"},
    {.name = "cluster",
     .summary = "Manage the members of the cluster",
     .verbs = verbs_cluster,
     .no_project = true},
    {.name = "config",
     .summary = "Manage the settings of the server",
     .verbs = verbs_config,
     .no_project = true},
    {.name = "diff",
     .summary = "Show what apply would change, field by field",
     .run = verb_diff_files,
     .words = "FILE|DIRECTORY|-...",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = OPTION_BIT(OPTION_SET) | OPTION_BIT(OPTION_PRUNE) | OPTION_BIT(OPTION_ADOPT),
     .notes = NOTES_OF_DIFF,
     .example = "lbctl export --format yaml web.yaml\n"
                "lbctl diff web.yaml"},
    {.name = "export",
     .summary = "Save all records to a file",
     .run = verb_export_records,
     .no_project = true,
     .words = "[FILE]",
     .n_words_max = 1,
     .options = OPTION_BIT(OPTION_LOCAL),
     .notes = NOTES_OF_EXPORT,
     .example = "lbctl export backup.json"},
    {.name = "forward",
     .alias = "fwd",
     .summary = "Manage forwards",
     .verbs = verbs_forward,
     .example = "lbctl forward list ovn0"},
    {.name = HELP_VERB, .summary = "Show help for a command, as COMMAND --help"},
    {.name = "import",
     .summary = "Create records from files",
     .run = verb_import_files,
     .words = "FILE...|-",
     .n_words_min = 1,
     .n_words_max = SIZE_MAX,
     .options = OPTION_BIT(OPTION_UPDATE) | OPTION_BIT(OPTION_CONNECTIONS) |
                OPTION_BIT(OPTION_INCUS_DUMP) | OPTION_BIT(OPTION_DRY_RUN),
     .notes = NOTES_OF_IMPORT,
     .example = "lbctl import --dry-run backup.json"},
    {.name = "load-balancer",
     .alias = "lb",
     .summary = "Manage load balancers",
     .verbs = verbs_load_balancer},
    {.name = "network", .alias = "net", .summary = "Manage networks", .verbs = verbs_network},
    {.name = "project", .summary = "Manage projects", .verbs = verbs_project, .no_project = true},
    {.name = "query",
     .summary = "Send a request to the daemon and print the answer as JSON",
     .run = verb_query_send,
     .no_project = true,
     .words = "PATH",
     .n_words_min = 1,
     .n_words_max = 1,
     .options = OPTION_BIT(OPTION_REQUEST) | OPTION_BIT(OPTION_DATA) |
                OPTION_BIT(OPTION_DATA_FILE) | OPTION_BIT(OPTION_RAW) | OPTION_BIT(OPTION_WAIT),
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
    {.name = "status",
     .summary = "Show problems, members, holders of addresses and failed backends",
     .run = verb_status_show,
     .options = OPTION_BIT(OPTION_CHECK),
     .no_project = true,
     .words = "",
     .notes = "Long lists are shortened; --format json has up to 100 items of each. If no leader\n"
              "answers within 0.7 s, or within --timeout, it shows this member's own view.",
     .example = "lbctl status --check"},
    {.name = "version",
     .summary = "Show the versions of lbctl and of the daemon",
     .run = verb_version_show,
     .no_project = true,
     .words = "",
     .example = "lbctl version"},
    {.name = "watch",
     .summary = "Print each change of the records as it happens",
     .run = verb_watch_follow,
     .words = "",
     .options = OPTION_BIT(OPTION_ALL_PROJECTS) | OPTION_BIT(OPTION_KIND) |
                OPTION_BIT(OPTION_NETWORK) | OPTION_BIT(OPTION_SINCE) | OPTION_BIT(OPTION_HISTORY),
     .notes =
         "Prints the revision, type, kind, name and description of each change, until it is\n"
         "interrupted. --format json prints the lines of /2.0/watch, with whole records.\n"
         "\n"
         "After a lost connection it goes on where it was. If the daemon no longer has the\n"
         "changes, it prints a reset and all records. --timeout is the silence after which it\n"
         "connects again (default: 5).",
     .example = "lbctl watch --since 0 | head -n 3"},
    {.name = NULL},
};

const struct verb verb_root = {
    .name = "lbctl",
    .summary = "Manages the load balancers of lbstated",
    .verbs = root_verbs,
    .options = OPTION_BIT(OPTION_VERSION),
    .notes = "Exit codes:\n"
             "  0  success\n"
             "  1  the daemon refused the request, or a file or a record in it is invalid\n"
             "  2  wrong usage; nothing was sent\n"
             "  3  the daemon can't be reached; this request, and any that would have\n"
             "     followed, wasn't carried out\n"
             "  4  no answer in time, or the outcome is unknown; check the records before you\n"
             "     repeat the command\n"
             "  5  only diff: the records differ from the files",
    .example = "lbctl help load-balancer create",
};

static bool is_alias(const char *aliases, const char *name)
{
    size_t size = strlen(name);

    for (const char *p = aliases; p != NULL; p = strchr(p, ',')) {
        p += *p == ',';
        if (strncmp(p, name, size) == 0 && (p[size] == ',' || p[size] == '\0')) {
            return true;
        }
    }
    return false;
}

const struct verb *verb_find(const struct verb *parent, const char *name)
{
    for (const struct verb *verb = parent->verbs; verb->name != NULL; verb++) {
        if (strcmp(verb->name, name) == 0 || is_alias(verb->alias, name)) {
            return verb;
        }
    }
    return NULL;
}

void verb_path(const struct verb *const *verbs, size_t n_verbs, char *out, size_t out_size)
{
    size_t size = 0;

    out[0] = '\0';
    for (size_t i = 0; i < n_verbs && size < out_size; i++) {
        int n = snprintf(out + size, out_size - size, "%s%s", i == 0 ? "" : " ", verbs[i]->name);

        size += n > 0 ? (size_t)n : 0;
    }
}
