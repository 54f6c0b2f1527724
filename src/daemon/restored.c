#include "daemon/restored.h"

#include "base/clock.h"
#include "base/log.h"
#include "cluster/leadership.h"
#include "node/state_stamp.h"

#define QUESTION_US (5 * UINT64_C(1000000))

/* Runs on the worker pool. */
static void stamp(uv_work_t *work)
{
    const struct restored *restored = work->data;

    state_stamp_renew(restored->state_dir);
    log_event(LOG_LEVEL_INFO, "daemon",
              "The state directory was a copy: following the leader's history");
}

/* After a failure the next tick asks again. */
static void on_answered(struct peer_request *question)
{
    struct restored *restored = question->data;

    restored->is_asking = false;
    if (question->error.code == ERROR_NONE && question->status == 200 &&
        store_keep_history(restored->store)) {
        restored->stamping.data = restored;
        uv_queue_work(restored->loop, &restored->stamping, stamp, NULL);
    }
    arena_close(&question->arena);
}

/* Following a leader isn't enough: it may be a copy, too, and fail before it has begun a new
 * history. It answers a read only after that. */
void restored_tick(struct restored *restored)
{
    struct peer_request *question = &restored->question;
    struct leadership_view view;

    leadership_get(cluster_leadership(restored->cluster), &view);
    if (restored->is_asking || view.place != LEADERSHIP_MEMBER ||
        !store_is_restored(restored->store)) {
        return;
    }
    peer_request_init(question);
    question->data = restored;
    question->member_id = view.member_id;
    question->method = "GET";
    question->target = "/internal/revision";
    question->deadline_us = clock_monotonic_us() + QUESTION_US;
    question->done = on_answered;
    restored->is_asking = true;
    peers_submit(cluster_peers(restored->cluster), question);
}
