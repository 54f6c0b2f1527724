/* Sends the current member directory to all members, and waits until they have stored it. */
#include "base/clock.h"
#include "cluster/cluster_internal.h"

#include <stdio.h>
#include <string.h>

/* The pause after the first round of heartbeats. Each further pause is twice as long. */
#define FIRST_PAUSE_MS 4

struct distribution {
    struct task_state base;
    uint64_t refresh_number; /* A refresh begun after the task, which must end first; 0: none. */
    unsigned pause_ms;       /* After the last round; 0: none was sent. */
    uint64_t next_round_us;
};

/* Writes the names of the members whose directory is older than DIRECTORY. Leaves out the member
 * EXCEPT, which may be NULL. False: there are no such members. */
static bool list_outdated(struct cluster *c, const struct directory *directory, const char *except,
                          char *out, size_t size)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < directory->n_members; i++) {
        const struct directory_member *entry = &directory->members[i];
        const struct member_state *member = cluster_find(c, entry->id);

        if (entry->id != c->options.own_id &&
            (except == NULL || strcmp(entry->name, except) != 0) &&
            (member == NULL || member->heard_us == 0 ||
             member->directory_revision < directory->revision) &&
            used < size - 1) {
            used += (size_t)snprintf(out + used, size - used, "%s%s", used == 0 ? "" : ", ",
                                     entry->name);
        }
    }
    return out[0] != '\0';
}

/* A member responds before it has written the directory, and confirms it in a later response. So
 * extra heartbeats are sent, until their pauses reach those of the regular ones. */
static void send_round(struct cluster *c, struct distribution *s)
{
    uint64_t now_us = clock_monotonic_us();

    if (s->pause_ms >= CLUSTER_HEARTBEAT_MS) {
        return;
    }
    if (now_us >= s->next_round_us) {
        s->pause_ms = s->pause_ms == 0 ? FIRST_PAUSE_MS : 2 * s->pause_ms;
        s->next_round_us = now_us + s->pause_ms * UINT64_C(1000);
        heartbeat_send_all(c);
    }
    tasks_advance_at(c, s->next_round_us);
}

static void advance(struct task_state *state)
{
    struct distribution *s = (struct distribution *)state;
    struct cluster *c = state->task->cluster;
    const struct directory *directory;
    char names[400];
    struct error error;

    if (!cluster_leads(c)) {
        error_set(&error, ERROR_NOT_LEADER, "This member doesn't lead");
        task_end(state, &error);
        return;
    }
    if (s->refresh_number == 0) {
        s->refresh_number = refresh_start(c);
    }
    if (c->refresh.n_done < s->refresh_number) {
        return;
    }
    directory = directory_get(c->options.directory);
    if (list_outdated(c, directory, state->task->name, names, sizeof names)) {
        snprintf(state->waits_for, sizeof state->waits_for,
                 "Not all members confirmed the change in time: %s", names);
        send_round(c, s);
    } else {
        task_end(state, NULL);
    }
    directory_free((struct directory *)directory);
}

void cluster_distribute(struct cluster *c, struct cluster_task *task)
{
    task_begin(c, task, sizeof(struct distribution), advance);
}
