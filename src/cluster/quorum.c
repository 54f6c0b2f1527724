/* Explains why there is no leader: how many voters there are, how many are needed, and which
 * members can be reached. */
#include "base/buffer.h"
#include "cluster/cluster_internal.h"

/* The connections of a suspended member stay open. */
static bool is_mute(struct cluster *c, uint64_t id)
{
    const struct member_state *member = cluster_find(c, id);

    return member != NULL && member->missed_survey;
}

static bool is_connected(struct cluster *c, uint64_t id)
{
    struct tunnel_status status;

    if (id == c->options.own_id) {
        return true;
    }
    tunnel_get_status(c->options.tunnel, id, &status);
    return status.n_links > 0 && !is_mute(c, id);
}

static void write_voters(struct cluster *c, struct buffer *out)
{
    struct quorum *quorum = &c->quorum;
    size_t n_voters = 0;
    size_t n_connected = 0;
    const char *itself = "";

    for (size_t i = 0; i < quorum->n_servers; i++) {
        if (quorum->servers[i].role == RAFT_VOTER) {
            n_voters++;
            n_connected += is_connected(c, quorum->servers[i].id);
            itself = quorum->servers[i].id == c->options.own_id ? ", itself included" : itself;
        }
    }
    if (n_voters == 0) {
        /* This node's log has no configuration, or it hasn't been read yet. */
        buffer_printf(out, "a majority of its voters must be up and reach each other (2 of 3, 3 of "
                           "5)");
        return;
    }
    if (n_connected <= n_voters / 2) {
        buffer_printf(out, "of its %zu %s, %zu must be up and reach each other; %s can reach %zu%s",
                      n_voters, n_voters == 1 ? "voter" : "voters", n_voters / 2 + 1, c->name,
                      n_connected, itself);
        return;
    }
    /* The log of a member that was away lacks the changes of votes since then. */
    buffer_printf(
        out,
        "its log names %zu %s, and %s can reach %zu%s. If no election succeeds, start all "
        "members, because votes may have moved; then check disks and firewalls",
        n_voters, n_voters == 1 ? "voter" : "voters", c->name, n_connected, itself);
}

static void write_others(struct cluster *c, struct buffer *out)
{
    const struct directory *directory = directory_get(c->options.directory);
    const char *separator = "";

    buffer_printf(out, ". Connections of %s:", c->name);
    for (size_t i = 0; i < directory->n_members; i++) {
        const struct directory_member *member = &directory->members[i];
        const char *linked = is_mute(c, member->id) ? "connected, but no answer" : "connected";
        struct tunnel_status status;

        if (member->id == c->options.own_id) {
            continue;
        }
        tunnel_get_status(c->options.tunnel, member->id, &status);
        buffer_printf(out, "%s %s (%s): %s", separator, member->name, member->address,
                      status.n_links > 0          ? linked
                      : status.failure[0] != '\0' ? status.failure
                                                  : "not connected");
        separator = ";";
    }
    if (directory->n_members < 2) {
        buffer_append_string(out, " none");
    }
    directory_free((struct directory *)directory);
}

static void write_cause(struct cluster *c, struct buffer *out)
{
    const struct directory *directory = directory_get(c->options.directory);
    const struct directory_member *leader = directory_by_id(directory, own_view_distant_leader(c));

    if (leader != NULL) {
        buffer_printf(out,
                      "Member %s is cut off from the leader, %s: use another member, and check the "
                      "disk of %s and the firewall in both directions",
                      c->name, leader->name, c->name);
    } else {
        buffer_printf(out, "No member of the cluster leads, as far as %s knows: ", c->name);
        write_voters(c, out);
    }
    directory_free(directory);
}

void quorum_explain(void *data, struct error *error)
{
    struct cluster *c = data;
    struct buffer text = {0};
    const char *message;

    if (c->options.isolation != NULL) {
        error_set(error, ERROR_UNAVAILABLE, "%s", c->options.isolation);
        return;
    }
    if (c->suspended != NULL) {
        error_set(error, ERROR_UNAVAILABLE, "%s", c->suspended);
        return;
    }
    if (probe_found_key_unknown(c)) {
        error_set(error, ERROR_UNAVAILABLE, "%s", PROBE_KEY_UNKNOWN);
        return;
    }
    write_cause(c, &text);
    if (c->raft != NULL && raft_engine_hangs(c->raft)) {
        buffer_printf(&text, ". The engine of %s doesn't answer: check its disk", c->name);
    }
    write_others(c, &text);
    message = buffer_string(&text);
    error_set(error, ERROR_UNAVAILABLE, "%s", message == NULL ? "No member leads" : message);
    buffer_close(&text);
}
