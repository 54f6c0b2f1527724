#include "ctl/hint.h"

#include "client/call.h"
#include "client/remote.h"
#include "ctl/args.h"
#include "ctl/commands/access/x509.h"
#include "ctl/folder.h"
#include "ctl/io/text.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define HINT_OF_ROUTES                                                                             \
    "ipv4.routes and ipv6.routes of the uplink say which addresses it has: `lbctl network list` "  \
    "and `lbctl network show` show them"

#define HINT_OF_DRIVER                                                                             \
    "They need a network of the type lan or ovn. For addresses on the local network, create one "  \
    "with "
#define HINT_OF_NO_TYPE                                                                            \
    "No type was given, and each type has its own keys. For addresses on the local network, add "

/* The first row is used whose status, verb and words (a part of Incus' message) match the error. In
 * the hint, @ stands for the first word of the command line, # for the name of the object that
 * failed, % for its --project, and ^ for the verb above the one that ran. */
static const struct {
    int http_status;
    const char *verb;  /* The verb that ran; NULL: any. */
    const char *words; /* NULL: any message. */
    const char *hint;  /* NULL: the message says what to do. */
} hints[] = {
    {403, "add", "certificate add operation",
     "The token was used or revoked. Ask an administrator for a new one"},
    {403, NULL, "permission for project \"default\"",
     "To list this client's projects, run `lbctl project list`; to choose one, `lbctl project "
     "switch`. A project has its own networks only if an administrator sets features.networks"},
    {403, NULL, "permission for project",
     "To list this client's projects, run `lbctl project list`; to choose one, `lbctl project "
     "switch`"},
    {403, NULL, "not authorized",
     "The server doesn't trust this client's certificate, or its rights don't allow this. An "
     "administrator can check with `lbctl trust list`"},
    {403, NULL, "Certificate is restricted",
     "This needs an administrator. A restricted client manages the load balancers and forwards of "
     "its projects: see `lbctl lb list`, `lbctl lb info` and `lbctl ui`"},
    {403, NULL, "Certificate is read-only",
     "Changes, their plans, exports and SQL need a certificate of the type client"},
    {404, NULL, "Project not found", "To list the projects, run `lbctl project list`"},
    {404, "move", "load balancer not found",
     "For a floating address, run `lbctl address move`, and for a forward `lbctl forward move`. To "
     "list the load balancers, run `lbctl load-balancer list @%`"},
    {404, NULL, "load balancer not found",
     "To list the load balancers, run `lbctl load-balancer list @%`"},
    {404, NULL, "forward not found", "To list the forwards, run `lbctl network forward list @%`"},
    {404, NULL, "floating address not found",
     "To list the floating addresses, run `lbctl address list @%`"},
    {404, NULL, "Network not found",
     "To list the networks, run `lbctl network list --all-projects`"},
    {404, "register", NULL, "Leases need release 0.7.0 on all members: see `lbctl version`"},
    {409, NULL, "or NIC: ", "An address can be used only once on an uplink: choose another one"},
    {409, NULL, "overlaps",
     "An address can be used only once on an uplink. To find its user, run `lbctl load-balancer "
     "list --all-projects` and `lbctl forward list --all-projects`"},
    {409, NULL, "already exists", "To change the existing record, use the commands set or edit"},
    {412, NULL, NULL,
     "Another client changed the record in the meantime. Check it with the command show, then "
     "repeat the change"},
    {400, NULL, "Did you mean", NULL},
    {400, NULL, "set 'core.https_address'", "Write HOST:PORT, or :PORT for all addresses"},
    {400, NULL, "Invalid expiry expression",
     "The units are S for seconds, M for minutes, H, d, w, m for months, and y"},
    {400, NULL, "Invalid floating address listen", "It is one IP address, without a prefix length"},
    {400, NULL, "does not support floating", "Only a network of the type lan has them"},
    {400, NULL, "Invalid value for a boolean", "Use true or false"},
    {400, NULL, "Unknown driver", "The types are lan, ovn, physical and bridge"},
    {400, "set", "option \"description\"", "The description is no key: set it with --property"},
    {400, NULL, "Invalid option",
     "To list the keys, run `^ set --help`. Keys of your own must start with \"user.\""},
    {400, NULL, "unknown key",
     "To list the keys, run `^ set --help`. Keys of your own must start with \"user.\""},
    {400, NULL, "Invalid project configuration key",
     "To list the keys, run `^ set --help`. Keys of your own must start with \"user.\""},
    {400, NULL, "Network doesn't contain",
     "ipv4.routes and ipv6.routes say which addresses the network has: run `lbctl network show "
     "@%`"},
    {400, NULL, "/32\" in its routes", HINT_OF_ROUTES},
    {400, NULL, "/128\" in its routes", HINT_OF_ROUTES},
    {400, NULL, "in its routes",
     HINT_OF_ROUTES ". A network with private addresses needs ipv4.nat=true"},
    {400, NULL, "currently in use",
     "To see what uses it, run `lbctl network show #%` and look at used_by"},
    {400, NULL, "Only empty projects can be removed",
     "To see what the project contains, run `lbctl project show #` and look at used_by. --force "
     "deletes that, too"},
    {400, NULL, "Only empty projects",
     "To see what the project contains, run `lbctl project show #` and look at used_by"},
    {400, "remove", "Invalid target backend name",
     "Ports use this backend. To take it out of them, too, add --detach. To list them, run `lbctl "
     "load-balancer port list @% ...`"},
    {400, "add", "target port(s) count for backend",
     "A target has no port, one, or as many as there are listen ports. Separate ports need a "
     "backend each: `lbctl lb backend add @% LISTEN_ADDRESS ADDRESS:PORT --port PORT`"},
    {400, NULL, "Mismatch of listen port(s)",
     "A target has no port, one, or as many as there are listen ports. `port set` can change "
     "listen_port and target_port together"},
    {400, NULL, "Invalid target backend name",
     "To add a backend, run `lbctl load-balancer backend add @% ...`; to list the backends, run "
     "`lbctl load-balancer backend list`"},
    {400, "add", "Invalid target address",
     "It is an IP address, and no host name. Write a target as one word, such as 192.0.2.4:8080"},
    {400, "add", "Invalid", "For the order of the arguments, see `^ add --help`"},
    {500, NULL, "disk image is malformed",
     "Run `lbctl cluster verify`: it finds the damaged copies, and says what to do"},
    {503, "connections", "may still be open", NULL},
    {503, NULL, "Too many connections",
     "Nothing was changed. Other clients use all connections: try again in a few seconds. If the "
     "error persists, look for a client that sends requests without pause"},
    {503, NULL, "This certificate has its limit",
     "Nothing was changed. Other programs use this certificate, too: stop some, or try again"},
    {503, NULL, "only serves its own copy", "Nothing was changed"},
    {503, NULL, "files are damaged", "Nothing was changed"},
    {503, NULL, "cluster update-schema", "Nothing was changed"},
    {503, NULL, "newer schema",
     "Nothing was changed. Upgrade and start all members, then try again: `lbctl cluster list` "
     "says what holds the update back"},
    {503, NULL, "memory",
     "Nothing was changed. Try again in a few seconds. If the error persists, lbstated needs more "
     "memory: see `journalctl -u lbstated`"},
    {503, NULL, NULL,
     "Nothing was changed. Try again in a few seconds: the cluster may be electing a leader. If "
     "the error persists, a majority of the members is down or can't be reached: see `journalctl "
     "-u lbstated`"},
};

/* Appends a hint, with its marks replaced. */
static void append_filled(struct buffer *out, const struct arguments *arguments, const char *name,
                          const char *hint)
{
    const char *project = arguments->values[OPTION_PROJECT];
    const char *first = arguments_word(arguments, 0);

    for (const char *p = hint; *p != '\0'; p++) {
        if (*p == '@' || *p == '#') {
            const char *text = *p == '#' && name != NULL ? name : first != NULL ? first : "NAME";

            text_escape_string(out, text);
        } else if (*p == '%') {
            if (project != NULL) {
                buffer_append_string(out, " --project ");
                text_escape_string(out, project);
            }
        } else if (*p == '^') {
            char path[128];

            verb_path(arguments->verbs, arguments->n_verbs - 1, path, sizeof path);
            buffer_append_string(out, path);
        } else {
            buffer_append_char(out, *p);
        }
    }
}

const char *hint_of_network_type(const char *message, bool lacks_type, bool is_of_file)
{
    if (strstr(message, "Network driver") != NULL) {
        return is_of_file ? HINT_OF_DRIVER "\"type: lan\"" : HINT_OF_DRIVER "--type lan";
    }
    if (lacks_type && strstr(message, "Did you mean") == NULL &&
        (strstr(message, "Invalid option for network") != NULL ||
         strstr(message, "\"network\" is required") != NULL)) {
        return is_of_file ? HINT_OF_NO_TYPE "\"type: lan\"" : HINT_OF_NO_TYPE "--type lan";
    }
    return NULL;
}

static const char *hint_of_refusal(const struct lbstate_error *error,
                                   const struct arguments *arguments)
{
    const char *verb = arguments->verb->name;
    const bool lacks_type =
        arguments->verb->options[OPTION_TYPE] && arguments->values[OPTION_TYPE] == NULL;
    const char *of_type =
        error->http_status == 400 ? hint_of_network_type(error->message, lacks_type, false) : NULL;

    if (of_type != NULL) {
        return of_type;
    }
    for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (hints[i].http_status == error->http_status &&
            (hints[i].verb == NULL || strcmp(hints[i].verb, verb) == 0) &&
            (hints[i].words == NULL || strstr(error->message, hints[i].words) != NULL)) {
            return hints[i].hint;
        }
    }
    return NULL;
}

static bool is_served(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool served;

    if (fd < 0) {
        return false;
    }
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    served = connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 || errno == EAGAIN;
    close(fd);
    return served;
}

static const char *hint_of_socket(const char *socket)
{
    if (access(socket, R_OK | W_OK) != 0 && errno == EACCES) {
        return "You have no permission to use this socket. Run lbctl as root or as a member of the "
               "socket's group";
    }
    if (is_served(socket)) {
        return "The daemon is running, but may have too many clients or too little memory. Try "
               "again in a few seconds, and see `journalctl -u lbstated`";
    }
    if (access(socket, F_OK) != 0 && folder_has("remotes")) {
        return "To use a saved remote, add --remote NAME, or choose it with `lbctl remote switch "
               "NAME`. To start the daemon on this machine, run `systemctl start lbstated`";
    }
    return "Is the daemon running? Start it with `systemctl start lbstated`, or name its socket "
           "with --socket";
}

static const char *hint_of_remote(const struct ctl *ctl, const struct lbstate_error *error)
{
    if (strstr(error->message, REMOTE_WEAK_CERTIFICATE) != NULL) {
        return FOLDER_HINT_TO_RENEW;
    }
    if (strstr(error->message, REMOTE_OTHER_CERTIFICATE) == NULL) {
        return "Check that a member runs, that its core.https_address is this address, and that no "
               "firewall is in the way";
    }
    if (ctl->remote == NULL) {
        return "The token or fingerprint is of another server, or older than the server's key. The "
               "port for members has another certificate, too";
    }
    return "If the server's key was replaced, ask an administrator for the output of `lbctl trust "
           "get-fingerprint`, and give it to `lbctl remote set-fingerprint`. Otherwise another "
           "server has this address";
}

/* True: a lack of a majority may be the cause, and the command has a way around that. */
static bool may_read_locally(const struct arguments *arguments, const struct lbstate_error *error)
{
    return arguments->verb->options[OPTION_LOCAL] && arguments->values[OPTION_LOCAL] == NULL &&
           (strcmp(arguments->verb->name, "list") == 0 ||
            strcmp(arguments->verb->name, "history") == 0) &&
           (error->code == LBSTATE_TIMEOUT || error->http_status == 503);
}

void hint_append(struct buffer *out, const struct ctl *ctl, const char *name,
                 const struct lbstate_error *error)
{
    const char *hint = NULL;

    if (ctl->client == NULL) {
        return;
    }
    switch (error->code) {
    case LBSTATE_UNREACHABLE:
        hint = client_settings(ctl->client)->remote != NULL
                   ? hint_of_remote(ctl, error)
                   : hint_of_socket(lbstate_socket(ctl->client));
        break;
    case LBSTATE_TIMEOUT:
        hint = "Try again, or wait longer with --timeout";
        break;
    case LBSTATE_UNKNOWN_OUTCOME:
        hint = "Check the record before you repeat the command";
        break;
    case LBSTATE_REFUSED:
        hint = error->http_status == 403 && client_settings(ctl->client)->remote != NULL &&
                       x509_own_has_expired()
                   ? "lbctl's certificate has expired. " FOLDER_HINT_TO_RENEW
                   : hint_of_refusal(error, ctl->arguments);
        break;
    default:
        break;
    }
    if (hint != NULL) {
        buffer_printf(out, "%s ", text_full_stop(error->message));
        append_filled(out, ctl->arguments, name, hint);
    }
    if (hint != NULL && may_read_locally(ctl->arguments, error)) {
        buffer_append_string(out, ". Without a majority, --local reads this member's own copy");
    }
}
