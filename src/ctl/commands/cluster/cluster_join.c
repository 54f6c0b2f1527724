/* lbctl cluster join, meet. */
#include "ctl/commands/cluster/cluster_join.h"

#include "base/xalloc.h"
#include "ctl/reach.h"
#include "ctl/commands/record.h"
#include "ctl/commands/token.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

/* How long the server may take to restart as a member, and how often lbctl asks. */
#define MEMBER_TIMEOUT_S 60
#define QUESTION_NS      200000000
#define ANSWER_MS        5000

/* -- Waiting until the server is a member ---------------------------------- */

/* Returns the object at PATH, for json_decref(); NULL: the server doesn't answer with one. */
static json_t *ask(struct ctl *ctl, const char *path)
{
    const struct lbstate_request request = {.method = "GET", .path = path, .timeout_ms = ANSWER_MS};
    struct lbstate_error error;
    json_t *object;

    return record_call(ctl, &request, &object, &error) == LBSTATE_OK ? object : NULL;
}

/* True: the leader has reached the member, and added it to Raft. */
static bool has_joined(struct ctl *ctl, const char *name)
{
    struct lbstate_error error;
    json_t *member;
    char *path;
    bool has;

    if (lbstate_path(&path, &error, "1.0", "cluster", "members", name, NULL) != LBSTATE_OK) {
        return false;
    }
    member = ask(ctl, path);
    has = member != NULL && !member_is(member, "status", "Joining");
    json_decref(member);
    free(path);
    return has;
}

/* Returns the server's name in its cluster, for free(); NULL: it isn't an active member yet, or
 * doesn't answer. */
static char *own_name(struct ctl *ctl)
{
    json_t *cluster = ask(ctl, "/1.0/cluster");
    char *name = NULL;

    if (member_flag(cluster, "enabled") && has_joined(ctl, member_text(cluster, "server_name"))) {
        name = strdup(member_text(cluster, "server_name"));
    }
    json_decref(cluster);
    return name;
}

static int await_member(struct ctl *ctl, char **ret_name, struct lbstate_error *error)
{
    const struct timespec pause = {.tv_nsec = QUESTION_NS};
    unsigned timeout_s =
        ctl->arguments->timeout_ms == 0 ? MEMBER_TIMEOUT_S : ctl->arguments->timeout_ms / 1000;
    struct timespec start;
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &start);
    do {
        *ret_name = own_name(ctl);
        if (*ret_name != NULL) {
            return LBSTATE_OK;
        }
        nanosleep(&pause, NULL);
        clock_gettime(CLOCK_MONOTONIC, &now);
    } while (now.tv_sec - start.tv_sec < (time_t)timeout_s);
    return client_fail(error, LBSTATE_TIMEOUT,
                       "This server was admitted to the cluster, but isn't an active member yet. "
                       "The other members "
                       "must be able to resolve its address and connect to it. See its log, or "
                       "`lbctl cluster list` "
                       "on another member");
}

int verb_cluster_join(struct ctl *ctl, struct lbstate_error *error)
{
    const char *address = arguments_word(ctl->arguments, 1);
    json_t *body;
    char *token = NULL;
    char *name;
    int rv = token_read(ctl, TOKEN_OF_MEMBER, ctl->arguments->words[0], &token, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    body = xalloc_check(json_pack("{s:b, s:s, s:s}", "enabled", 1, "cluster_token", token,
                                  "server_address", address == NULL ? "" : address));
    free(token);
    rv = record_send(ctl, "PUT", "/1.0/cluster", body, NULL, error);
    json_decref(body);
    if (rv == LBSTATE_OK && address != NULL) {
        reach_warn(ctl, address);
    }
    if (rv == LBSTATE_OK) {
        rv = await_member(ctl, &name, error);
    }
    if (rv == LBSTATE_OK) {
        rv = format_done(ctl, "This server joined the cluster as member ", name, "", error);
        free(name);
    }
    return rv;
}

/* -- After a move ---------------------------------------------------------- */

int verb_cluster_meet(struct ctl *ctl, struct lbstate_error *error)
{
    const char *address = ctl->arguments->words[0];
    json_t *body = xalloc_check(json_pack("{s:s}", "cluster_address", address));
    int rv = record_send(ctl, "POST", "/internal/cluster/move", body, NULL, error);

    json_decref(body);
    return rv == LBSTATE_OK ? format_done(ctl, "Reached a member at ", address, "", error) : rv;
}
