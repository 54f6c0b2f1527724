#include "api/traffic/roster_health.h"

#include "api/handlers.h"
#include "api/response.h"
#include "api/traffic/rpcs.h"
#include "base/clock.h"
#include "base/json_read.h"

#include <stdlib.h>

#define HEALTH_PATH "/internal/traffic/health"

/* A question to one member. */
struct question {
    struct gathering *gathering;
    struct roster_member *member;
    struct peer_request request;
    struct unstored_health answer;
};

/* Lives in the memory of its call. */
struct gathering {
    struct roster *roster;
    struct api_call *call;
    void (*done)(struct api_call *call);
    size_t n_open;
    struct question questions[]; /* One for each member of ROSTER. */
};

/* -- This member's answer -------------------------------------------------- */

static void respond(void *data, const char *answer, size_t size)
{
    struct api_call *call = data;
    struct response response;

    if (answer == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbtrafficd didn't answer in time");
        return;
    }
    response_begin(&response);
    json_write_raw(&response.json, answer, size);
    response_send(&response, call, NULL, 0);
}

void handle_traffic_health_get(struct api_call *call)
{
    call->http->is_routine = true;
    rpcs_ask_health(call, ROSTER_HEALTH_WAIT_MS, call, respond);
}

/* -- All answers ----------------------------------------------------------- */

/* Of the reports about one address, that of a node which answers for it comes first. */
static int compare_reports(const void *left, const void *right)
{
    const struct health_report *a = left;
    const struct health_report *b = right;
    int order = strcmp(a->health.listen_address, b->health.listen_address);

    return order != 0 ? order : (a->standby_for != 0) - (b->standby_for != 0);
}

/* A standby counts only in place of a holder that hasn't told. False: out of memory. */
static bool merge_answers(struct gathering *gathering)
{
    struct roster *roster = gathering->roster;
    struct unstored_health *merged = &roster->unstored;
    struct health_report *all;
    size_t n = 0;

    for (size_t i = 0; i < roster->n_members; i++) {
        n += gathering->questions[i].answer.n_reports;
    }
    all = arena_calloc(&gathering->call->http->arena, n + 1, sizeof *all);
    if (all == NULL) {
        return false;
    }
    n = 0;
    for (size_t i = 0; i < roster->n_members; i++) {
        const struct unstored_health *answer = &gathering->questions[i].answer;

        for (size_t j = 0; j < answer->n_reports; j++) {
            if (!roster_find(roster, answer->reports[j].standby_for)->has_told_health) {
                all[n++] = answer->reports[j];
            }
        }
    }
    qsort(all, n, sizeof *all, compare_reports);
    *merged = (struct unstored_health){.reports = all};
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || strcmp(all[i].health.listen_address,
                             all[merged->n_reports - 1].health.listen_address) != 0) {
            all[merged->n_reports++] = all[i];
        }
    }
    return true;
}

static void end_question(struct gathering *gathering)
{
    if (--gathering->n_open > 0) {
        return;
    }
    if (!merge_answers(gathering)) {
        for (size_t i = 0; i < gathering->roster->n_members; i++) {
            gathering->roster->members[i].has_told_health = false;
        }
    }
    gathering->done(gathering->call);
}

/* ANSWER may be NULL. One for which lbtrafficd gave no answer has no reports. */
static void take_answer(struct question *question, json_t *answer)
{
    struct error error;
    bool is_complete;

    if (traffic_body_unstored(answer, &question->gathering->call->http->arena, &question->answer,
                              &is_complete, &error) == ERROR_NONE) {
        question->member->has_told_health = is_complete;
    }
}

static void on_own_answer(void *data, const char *text, size_t size)
{
    struct question *question = data;
    json_t *answer = text == NULL ? NULL : json_read(text, size, 0, NULL);

    take_answer(question, answer);
    json_decref(answer);
    end_question(question->gathering);
}

static void on_peer_answer(struct peer_request *request)
{
    struct question *question = request->data;

    if (request->error.code == ERROR_NONE && request->status == 200) {
        json_t *response = json_read(request->response_body, request->response_size, 0, NULL);

        take_answer(question, json_object_get(response, "metadata"));
        json_decref(response);
    }
    arena_close(&request->arena);
    end_question(question->gathering);
}

static void ask_peer(struct question *question, struct peers *peers)
{
    struct peer_request *request = &question->request;

    peer_request_init(request);
    request->data = question;
    request->member_id = (uint64_t)question->member->id;
    request->method = "GET";
    request->target = HEALTH_PATH;
    request->deadline_us = clock_monotonic_us() + ROSTER_HEALTH_WAIT_MS * UINT64_C(1000);
    request->done = on_peer_answer;
    peers_submit(peers, request);
}

/* The first member of a roster is this one. */
void roster_health_gather(struct roster *roster, struct api_call *call,
                          void (*done)(struct api_call *call))
{
    size_t size = sizeof(struct gathering) + roster->n_members * sizeof(struct question);
    struct gathering *gathering =
        roster->asks_health ? arena_calloc(&call->http->arena, 1, size) : NULL;

    if (gathering == NULL) {
        done(call);
        return;
    }
    *gathering = (struct gathering){.roster = roster, .call = call, .done = done, .n_open = 1};
    for (size_t i = 0; i < roster->n_members; i++) {
        struct roster_member *member = &roster->members[i];
        struct question *question = &gathering->questions[i];

        if (member->lease == NULL || member->age_ms >= STATUS_SILENT_MS ||
            (i > 0 && call->api->peers == NULL)) {
            continue;
        }
        question->gathering = gathering;
        question->member = member;
        gathering->n_open++;
        if (i == 0) {
            rpcs_ask_health(call, ROSTER_HEALTH_WAIT_MS, question, on_own_answer);
        } else {
            ask_peer(question, call->api->peers);
        }
    }
    end_question(gathering);
}
