/* Publishes the progress of replication for other threads. The engine's protocol doesn't tell it. */
#include "engine/extensions/progress.h"

#include "engine/raft_types.h"
#include "engine/state.h"

#include <string.h>

static __thread struct {
    bool is_pending; /* The engine owns REQUEST until the entry is applied or leadership is lost. */
    uint64_t number;
    uint64_t index;
#if defined(LBSTATE_ENGINE_COWSQL)
    struct raft_barrier request;
#else
    max_align_t request[BARRIER_REQUEST_SIZE_MAX / sizeof(max_align_t)];
#endif
} probe;

#if defined(LBSTATE_ENGINE_COWSQL)

static bool responds(const struct engine_control *control, unsigned i)
{
    return progressIsOnline(control->raft, i);
}

#else

/* dqlite has only a flag for each server, which it clears once in an election timeout. */
static bool responds(const struct engine_control *control, unsigned i)
{
    static __thread struct {
        raft_id id;
        uint64_t time_ms;
    } seen[ENGINE_SERVERS_MAX];
    const struct raft *raft = control->raft;
    raft_id id = raft->configuration.servers[i].id;
    uint64_t now_ms = uv_now(control->loop);

    if (progressGetRecentRecv(raft, i)) {
        seen[i].id = id;
        seen[i].time_ms = now_ms;
    }
    return seen[i].id == id && now_ms - seen[i].time_ms < raft->election_timeout;
}

#endif

static void on_probe_ended(struct raft_barrier *request, int status)
{
    (void)request;
    (void)status; /* The samples show which servers have stored the entry. */
    probe.is_pending = false;
}

/* If the engine refuses the entry, the next tick tries again. */
static void append_probe(struct engine_control *control)
{
    uint64_t number = atomic_load(&control->leader->n_probes_requested);

    if (number == probe.number || probe.is_pending) {
        return;
    }
    memset(&probe.request, 0, sizeof probe.request);
    probe.is_pending = true;
    if (raft_barrier(control->raft, (struct raft_barrier *)&probe.request, on_probe_ended) != 0) {
        probe.is_pending = false;
        return;
    }
    probe.number = number;
    probe.index = raft_last_index(control->raft);
    engine_clock_hurry(control); /* A quorum check may be waiting for the next sample. */
}

static void take_sample(const struct engine_control *control, struct engine_progress *sample)
{
    struct raft *raft = control->raft;

    sample->n_samples++;
    sample->term = raft->current_term;
    sample->last_index = raft_last_index(raft);
    sample->n_probes = probe.number;
    sample->probe_index = probe.index;
    sample->n_servers = 0;
    for (unsigned i = 0; i < raft->configuration.n && i < ENGINE_SERVERS_MAX; i++) {
        const struct raft_server *server = &raft->configuration.servers[i];
        bool is_own = server->id == raft->id;

        if (server->role == RAFT_VOTER || server->role == RAFT_STANDBY) {
            sample->servers[sample->n_servers++] = (struct engine_server_progress){
                .id = server->id,
                .stored_index = is_own ? raft->last_stored : progressMatchIndex(raft, i),
                .responds = is_own || responds(control, i),
                .gets_snapshot = progressState(raft, i) == PROGRESS_SNAPSHOT,
            };
        }
    }
}

void engine_progress_update(struct engine_control *control)
{
    struct engine_leader *leader = control->leader;

    if (leader == NULL || (int)raft_state(control->raft) != RAFT_LEADER) {
        return;
    }
    pthread_mutex_lock(&leader->mutex);
    take_sample(control, &leader->progress);
    pthread_mutex_unlock(&leader->mutex);
    append_probe(control);
}
