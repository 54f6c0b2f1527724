#include "ctl/verbs.h"

#include "base/traffic_rpc.h"
#include "ctl/args.h"

#include <stdbool.h>
#include <string.h>

#define TEXT_OF(NUMBER)  TEXT_OF_(NUMBER)
#define TEXT_OF_(NUMBER) #NUMBER

#define LIMIT_HELP(MAX, DEFAULT)                                                                   \
    "The most connections, 1 to " TEXT_OF(MAX) " (default: " TEXT_OF(DEFAULT) ")"

#define SECONDS_HELP(MAX, DEFAULT) ", 1 to " TEXT_OF(MAX) " (default: " TEXT_OF(DEFAULT) ")"

const bool options_everywhere[OPTION_MAX] = {
    WITH(OPTION_HELP),    WITH(OPTION_SOCKET), WITH(OPTION_REMOTE), WITH(OPTION_PROJECT),
    WITH(OPTION_TIMEOUT), WITH(OPTION_FORMAT), WITH(OPTION_QUIET),
};

const struct option_info option_table[OPTION_MAX] = {
    [OPTION_HELP] = {"help", 'h', NULL, "Show help for this command"},
    [OPTION_SOCKET] = {"socket", '\0', "PATH",
                       "The socket of lbstated (default: $LBSTATE_SOCKET,\n"
                       "else " LBSTATE_SOCKET_DEFAULT ")"},
    [OPTION_REMOTE] = {"remote", '\0', "REMOTE",
                       "The cluster to use over HTTPS (default: $LBSTATE_REMOTE,\n"
                       "else that of `lbctl remote switch`, else the socket)"},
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
    [OPTION_CLIENT_TYPE] = {"type", '\0', "TYPE",
                            "client (the default), read-only, registration or metrics"},
    [OPTION_RESTRICTED] = {"restricted", '\0', NULL, "Limit the client to --projects"},
    [OPTION_PROJECTS] = {"projects", '\0', "PROJECTS", "The client's projects, with commas"},
    [OPTION_NAME] = {"name", '\0', "NAME", "The client's name (default: that of the file)"},
    [OPTION_TOKEN] = {"token", '\0', "TOKEN", "The token; @FILE and - read it"},
    [OPTION_FINGERPRINT] = {"fingerprint", '\0', "DIGITS", "That of the server's certificate"},
    [OPTION_PROPERTY] = {"property", 'p', NULL,
                         "A property, such as description, not a config key"},
    [OPTION_FORCE] = {"force", 'f', NULL, "Do it although it would be refused"},
    [OPTION_UPDATE] = {"update", '\0', NULL, "Replace records that exist and differ"},
    [OPTION_CONNECTIONS] = {"connections", '\0', "NUMBER",
                            "1 to 256; has no effect, because records are sent in batches"},
    [OPTION_ALL_PROJECTS] = {"all-projects", '\0', NULL, "Use the records of all projects"},
    [OPTION_INCUS_DUMP] = {"incus-dump", '\0', NULL, "The files are SQL dumps of Incus or lbstate"},
    [OPTION_QUIET] = {"quiet", 'q', NULL, "Print neither results of changes nor progress"},
    [OPTION_COLUMNS] = {"columns", 'c', "LETTERS", "The columns of the table, in this order"},
    [OPTION_CONFIG] = {"config", 'c', "KEY=VALUE", "A config key; can be given several times"},
    [OPTION_REQUEST] = {"request", 'X', "METHOD", "GET (the default), POST, PUT, PATCH or DELETE"},
    [OPTION_DATA] = {"data", 'd', "JSON", "The body of the request"},
    [OPTION_KIND] = {"kind", '\0', "KIND",
                     "Only project, network, load-balancer, forward, address,\n"
                     "holder or health, or several with commas"},
    [OPTION_NETWORK] = {"network", '\0', "NETWORK", "Only this network and the records in it"},
    [OPTION_SINCE] = {"since", '\0', "REVISION", "Begin after this revision; 0: with all records"},
    [OPTION_HISTORY] = {"history", '\0', "HISTORY", "The history that --since belongs to"},
    [OPTION_HISTORY_KIND] = {"kind", '\0', "KIND",
                             "Only project, network, load-balancer, forward, address,\n"
                             "holder, health or problem, or several with commas"},
    [OPTION_HISTORY_SINCE] = {"since", '\0', "WHEN",
                              "Only newer changes: an age such as 90s, 1h30m or 7d,\n"
                              "a time such as \"2027-01-04 22:00\" (UTC) or\n"
                              "2027-01-04T23:00:00+01:00, or a revision"},
    [OPTION_BY] = {"by", '\0', "WHO", "Only the changes of a user, or of the daemon: user, daemon"},
    [OPTION_REVISION] = {"revision", '\0', "REVISION", "Only the changes of this revision"},
    [OPTION_LIMIT] = {"limit", 'n', "NUMBER", "Only so many changes (on a terminal: 50)"},
    [OPTION_FORCE_REVERT] = {"force", '\0', NULL,
                             "Also if the records have changed since, or break a rule now"},
    [OPTION_PORT] = {"port", '\0', "PORT", "Such as tcp:80; can be given several times"},
    [OPTION_BACKEND] = {"backend", '\0', "ADDRESS",
                        "Such as 192.0.2.4:8080; can be given several times"},
    [OPTION_WEIGHT] = {"weight", '\0', "WEIGHT", "The share of new connections, 1 to 1000"},
    [OPTION_BACKUP] = {"backup", '\0', NULL, "Use the backend only while no other one is usable"},
    [OPTION_DETACH] = {"detach", '\0', NULL, "Also take the backend out of the ports that use it"},
    [OPTION_ADD_IF_NEEDED] = {"if-needed", '\0', NULL,
                              "Succeed if the backend exists with this target"},
    [OPTION_REMOVE_IF_NEEDED] = {"if-needed", '\0', NULL, "Succeed if there is no such backend"},
    [OPTION_TTL] = {"ttl", '\0', "SECONDS",
                    "The time of the lease" SECONDS_HELP(ARGS_TTL_S_MAX, ARGS_TTL_S_DEFAULT)},
    [OPTION_DRAIN_TIMEOUT] = {"drain-timeout", '\0', "SECONDS",
                              "The longest drain" SECONDS_HELP(ARGS_DRAIN_S_MAX,
                                                               ARGS_DRAIN_S_DEFAULT)},
    [OPTION_NO_PROBE] = {"no-probe", '\0', NULL, "Don't wait until the server listens"},
    [OPTION_ONCE] = {"once", '\0', NULL, "Register or renew the backend once, and exit"},
    [OPTION_KEEP_TOKEN] = {"keep-token", '\0', NULL,
                           "Use the same link in each run with this PORT"},
    [OPTION_IF_NEEDED] = {"if-needed", '\0', NULL, "Succeed if this server is a member already"},
    [OPTION_TARGET] = {"target", '\0', "MEMBER", "The member of the cluster to use"},
    [OPTION_RAW] = {"raw", '\0', NULL, "Print the whole answer, also if it is an error"},
    [OPTION_WAIT] = {"wait", '\0', NULL, "No effect; for scripts written for incus"},
    [OPTION_WAIT_DRAINED] = {"wait", '\0', NULL, "Then wait until no connection is left"},
    [OPTION_WAIT_ONLINE] = {"wait", '\0', NULL, "Then wait until no target is offline or unknown"},
    [OPTION_ALL] = {"all", '\0', NULL, "Also enable the backends that are disabled"},
    [OPTION_PROBLEMS] = {"problems", '\0', NULL, "Only those whose holder or backends fail"},
    [OPTION_PERMANENT] = {"permanent", '\0', NULL,
                          "Let the script add a unit that repeats it at boot"},
    [OPTION_VERSION] = {"version", '\0', NULL, "Print the version of lbctl"},
    [OPTION_VIP] = {"vip", '\0', "ADDRESS", "A VIP for frontends that bind all addresses"},
    [OPTION_ACCEPT] = {"accept", '\0', "LOSS", "Accept the unsafe losses of this kind"},
    [OPTION_HOST] = {"host", '\0', "NAME=IP,...", "The addresses for a name or an address"},
    [OPTION_DEFINE] = {"define", '\0', "NAME=VALUE", "The value of a variable in the files"},
    [OPTION_CHECK_PORT] = {"check-port", '\0', "PORT", "The TCP port to check instead of a script"},
    [OPTION_PREFER] = {"prefer", '\0', "NODE,...", "The nodes in the order of their priorities"},
    [OPTION_SOURCE] = {"source", '\0', "SOURCE", "What backends see: client, node or listen"},
    [OPTION_RESOLVE] = {"resolve", '\0', NULL, "Look host names up"},
    [OPTION_KEEP_HAPROXY] = {"keep-haproxy", '\0', NULL, "Leave all frontends to HAProxy"},
    [OPTION_CONFIG_ID] = {"config-id", '\0', "ID", "The machine whose @ID lines count"},
    [OPTION_EMPTY_INCLUDES] = {"empty-includes", '\0', NULL,
                               "Includes without files have none on the nodes"},
    [OPTION_OTHER_PRIORITY] = {"other-priority", '\0', "NUMBER",
                               "The priority of the node whose file is missing"},
    [OPTION_NEW_NETWORK] = {"network", '\0', "NAME", "The name of the network (default: lan)"},
    [OPTION_STAGE] = {"stage", '\0', NULL, "Stage the records, so that no node answers yet"},
    [OPTION_LOCAL_FILES] = {"local-files", '\0', "DIR",
                            "Write files that run the check and notify scripts"},
    [OPTION_ONLY_CLIENT] = {"client", '\0', "ADDRESS", "Only this client, or those in this subnet"},
    [OPTION_ONLY_BACKEND] = {"backend", '\0', "BACKEND",
                             "Only the backend with this name or address"},
    [OPTION_CONNECTION_LIMIT] = {"limit", 'n', "NUMBER",
                                 LIMIT_HELP(LISTING_LIMIT_MAX, LISTING_LIMIT_DEFAULT)},
    [OPTION_END] = {"end", '\0', NULL, "End the connections that --client and --backend select"},
    [OPTION_END_ALL] = {"all", '\0', NULL, "With --end: end all connections"},
    [OPTION_WATCH] = {"watch", 'w', NULL, "Show it anew every 2 s, until Ctrl-C"},
    [OPTION_DATA_FILE] = {"data-file", '\0', "FILE", "Read the body from FILE (-: standard input)"},
    [OPTION_LOCAL] = {"local", '\0', NULL, "Use this member's own copy; needs no majority"},
    [OPTION_DRY_RUN] = {"dry-run", '\0', NULL, "Only show what would change"},
    [OPTION_SET] = {"set", '\0', "NAME", "The set that owns the records that are created"},
    [OPTION_PRUNE] = {"prune", '\0', NULL, "Delete the set's records that the files lack"},
    [OPTION_ADOPT] = {"adopt", '\0', NULL, "Add existing records of the files to the set"},
    [OPTION_CHECK] = {"check", '\0', NULL, "Exit with 1 unless all addresses and ports are served"},
    [OPTION_READY] = {"ready", '\0', NULL, "Exit with 1 unless this node can serve"},
    [OPTION_IS_MEMBER] = {"member", '\0', NULL, "Exit with 1 unless this node is in a cluster"},
    [OPTION_WAIT_READY] = {"wait", '\0', NULL, "Wait until these checks pass, with a leader"},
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

bool verb_takes_vip(const struct verb *verb)
{
    static const char start[] = "NETWORK LISTEN_ADDRESS";

    return verb->words != NULL && strncmp(verb->words, start, strlen(start)) == 0;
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
