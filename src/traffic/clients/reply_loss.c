#include "traffic/clients/reply_loss.h"

#include <sys/param.h>

/* Two start times closer than this belong to one attempt, as each reading only estimates them. */
#define SAME_ATTEMPT_US UINT64_C(500000)

/* Up to this many failing clients are no fault if they may be banned, or may be scanners. */
#define USUAL_BANNED_MAX   2U
#define USUAL_SCANNERS_MAX 3U

struct reply_loss reply_loss_advance(struct reply_loss loss, const struct reply_sample *sample)
{
    if (sample->is_served) {
        return (struct reply_loss){.state = REPLIES_ARRIVE};
    }
    if (loss.state != REPLIES_ARRIVE && sample->now_us - loss.last_us > REPLY_LOSS_MEMORY_US) {
        loss = (struct reply_loss){.state = REPLIES_ARRIVE};
    }
    if (sample->failed_us == 0) {
        return loss;
    }
    if (loss.state == REPLIES_ARRIVE) {
        return (struct reply_loss){REPLIES_MISSING, 1, sample->failed_us, sample->failed_us};
    }
    if (sample->failed_us >= loss.last_us + SAME_ATTEMPT_US) {
        loss.n_attempts = MIN(loss.n_attempts + 1, REPLY_LOSS_ATTEMPTS);
        loss.last_us = sample->failed_us;
    }
    if (loss.n_attempts == REPLY_LOSS_ATTEMPTS &&
        loss.last_us - loss.first_us >= REPLY_LOSS_SPAN_US) {
        loss.state = REPLIES_LOST;
    }
    return loss;
}

static bool is_current(const struct failing_client *client, uint64_t now_us)
{
    return client->n_ports > 0 && now_us <= client->last.begun_us + REPLY_LOSS_MEMORY_US;
}

static struct failing_client *find_entry(struct failing_clients *clients, const struct ip *address)
{
    struct failing_client *oldest = clients->all;

    for (struct failing_client *i = clients->all; i < clients->all + REPLY_LOSS_CLIENTS; i++) {
        if (ip_compare(&i->last.client, address) == 0) {
            return i;
        }
        oldest = i->last.begun_us < oldest->last.begun_us ? i : oldest;
    }
    return oldest;
}

void failing_clients_add(struct failing_clients *clients, const struct client_failure *failure)
{
    struct failing_client *client = find_entry(clients, &failure->client);

    if (ip_compare(&client->last.client, &failure->client) != 0 ||
        !is_current(client, failure->begun_us)) {
        client->n_ports = 0;
    }
    client->last = *failure;
    for (unsigned i = 0; i < client->n_ports; i++) {
        if (client->ports[i] == failure->client_port) {
            return;
        }
    }
    if (client->n_ports < REPLY_LOSS_CONNECTIONS) {
        client->ports[client->n_ports++] = failure->client_port;
    }
}

struct failing_counts failing_clients_count(const struct failing_clients *clients, uint64_t now_us)
{
    struct failing_counts counts = {0};

    for (size_t i = 0; i < REPLY_LOSS_CLIENTS; i++) {
        const struct failing_client *client = &clients->all[i];

        if (!is_current(client, now_us)) {
            continue;
        }
        if (client->last.kind == FAILURE_OF_IGNORED) {
            counts.n_ignored++;
        } else if (client->last.kind == FAILURE_OF_KNOWN) {
            counts.n_known++;
        } else if (client->n_ports == REPLY_LOSS_CONNECTIONS) {
            counts.n_persistent++;
        } else {
            counts.n_strangers++;
        }
    }
    return counts;
}

enum reply_verdict reply_loss_judge(const struct reply_extent *extent)
{
    const struct failing_counts *failing = &extent->failing;
    unsigned n_banned = extent->node_may_ban ? failing->n_ignored : 0;
    unsigned n_known = failing->n_known + failing->n_ignored - n_banned;
    unsigned n_all = n_known + n_banned + failing->n_persistent + failing->n_strangers;

    /* It's a fault if very many clients fail, or if the failing known clients are as many as all
     * that the port has served in the last hour. Bans, as by fail2ban, would hit only a few. */
    if (n_all >= REPLY_LOSS_CLIENTS ||
        n_known + n_banned >= MAX(extent->n_served, USUAL_BANNED_MAX + 1)) {
        return REPLY_CLIENTS_FAIL;
    }
    if (n_all == n_banned) {
        return REPLY_NO_FAULT;
    }
    /* One failing known client may itself be broken. So it's a fault only if it is the port's only
     * client, or if it is the only routed one and a known client on the link fails, too. */
    if (n_known == 1 &&
        (extent->n_served_any <= 1 || (extent->n_served <= 1 && extent->n_known_any > 1))) {
        return REPLY_CLIENTS_FAIL;
    }
    if (n_known > 1 && (n_known >= extent->n_served || !extent->is_direct)) {
        return REPLY_CLIENTS_FAIL;
    }
    /* A port that has never worked has no known clients, so also count unknown ones that keep
     * trying. It's a fault if the sum exceeds both the served clients and the usual scanners. */
    return n_known + failing->n_persistent > MAX(extent->n_served, USUAL_SCANNERS_MAX)
               ? REPLY_CLIENTS_FAIL
               : REPLY_FEW_CLIENTS_FAIL;
}
