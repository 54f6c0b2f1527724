#include "cluster/leadership.h"

#include "base/clock.h"
#include "base/json_read.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

/* The part of a question that goes to one other voter. */
struct inquiry {
    struct question *question;
    uint64_t member_id;
    enum { INQUIRY_HELD, INQUIRY_SENT, INQUIRY_ENDED } state;
    struct peer_request request;
};

/* One question to all voters, and the waiters for its result. */
struct question {
    struct leadership *leadership;
    struct queue queue;   /* In leadership->questions. */
    struct queue waiters; /* Empty once the result is known. */
    uint64_t epoch;       /* In which the question was sent. */
    size_t n_voters;
    size_t n_yes;
    size_t n_no;  /* Includes voters that didn't answer. */
    size_t n_out; /* Requests that haven't ended, also held ones. */
    bool settled;
    struct raft_request own;
    uint64_t deadline_us;
    struct inquiry *others; /* Room for n_voters; one for each voter but this node. */
    size_t n_others;
};

struct leadership {
    struct leadership_options options;
    struct leadership_view view;
    uint64_t *voters;
    size_t n_voters;
    bool knows_voters;
    struct queue awaiting;   /* Waiters of leadership_await(). */
    struct queue confirming; /* Waiters of leadership_confirm() for the next question. */
    struct queue questions;
    uv_timer_t timer;
    uv_idle_t next_turn; /* Runs advance() in the loop's next turn. */
    uint64_t limit_us;   /* Of leadership_limit_waits(). */
    unsigned n_handles;
    bool closing;
    void (*closed)(void *data);
    void *closed_data;
};

static void advance(struct leadership *l);

static void finish(struct leadership_waiter *waiter)
{
    queue_remove(&waiter->queue);
    waiter->done(waiter);
}

static void on_next_turn(uv_idle_t *idle)
{
    uv_idle_stop(idle);
    advance(idle->data);
}

static void advance_soon(struct leadership *l)
{
    uv_idle_start(&l->next_turn, on_next_turn);
}

/* -- Awaiting a leader ---------------------------------------------------- */

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

static uint64_t end_us(const struct leadership *l, const struct leadership_waiter *waiter)
{
    const bool is_limited = waiter->delays_stop && l->view.place == LEADERSHIP_NOWHERE;

    return is_limited && l->limit_us < waiter->deadline_us ? l->limit_us : waiter->deadline_us;
}

/* Returns the time at which WAITER must be checked again. */
static uint64_t due_us(const struct leadership *l, const struct leadership_waiter *waiter)
{
    if (l->view.place == LEADERSHIP_NOWHERE || waiter->retry_us > waiter->deadline_us) {
        return end_us(l, waiter);
    }
    return waiter->retry_us;
}

static bool is_answered(const struct leadership *l, const struct leadership_waiter *waiter,
                        uint64_t now_us)
{
    return l->view.place != LEADERSHIP_NOWHERE &&
           (l->view.epoch != waiter->epoch || waiter->retry_us <= now_us);
}

/* Ends the waiters that have a leader and those whose deadline has passed. DONE may add waiters;
 * they are checked in the loop's next turn. */
static void advance_awaiting(struct leadership *l)
{
    uint64_t now_us = clock_monotonic_us();
    uint64_t next_us = CLOCK_NEVER_US;
    struct queue ended;
    struct queue *link;

    queue_init(&ended);
    for (link = l->awaiting.next; link != &l->awaiting;) {
        struct leadership_waiter *waiter = queue_object(link, struct leadership_waiter, queue);

        link = link->next;
        if (l->closing) {
            error_set(&waiter->error, ERROR_CANCELED, "The daemon is stopping");
        } else if (is_answered(l, waiter, now_us)) {
            error_clear(&waiter->error);
        } else if (end_us(l, waiter) <= now_us) {
            leadership_explain(l, &waiter->error);
        } else {
            uint64_t due = due_us(l, waiter);

            next_us = due < next_us ? due : next_us;
            continue;
        }
        queue_remove(&waiter->queue);
        queue_push(&ended, &waiter->queue);
    }
    if (next_us != CLOCK_NEVER_US) {
        uv_timer_start(&l->timer, on_timer, (uint64_t)clock_poll_timeout_ms(next_us), 0);
    }
    while (!queue_empty(&ended)) {
        finish(queue_object(ended.next, struct leadership_waiter, queue));
    }
}

void leadership_await(struct leadership *l, struct leadership_waiter *waiter)
{
    waiter->retry_us = clock_monotonic_us() + LEADERSHIP_RETRY_MS * UINT64_C(1000);
    error_clear(&waiter->error);
    queue_push(&l->awaiting, &waiter->queue);
    advance_soon(l);
}

void leadership_watch(struct leadership *l, struct leadership_waiter *waiter)
{
    waiter->retry_us = CLOCK_NEVER_US;
    waiter->deadline_us = waiter->deadline_us == 0 ? CLOCK_NEVER_US : waiter->deadline_us;
    error_clear(&waiter->error);
    queue_push(&l->awaiting, &waiter->queue);
    if (l->closing || l->view.epoch != waiter->epoch || waiter->deadline_us != CLOCK_NEVER_US) {
        advance_soon(l);
    }
}

void leadership_limit_waits(struct leadership *l, uint64_t until_us)
{
    l->limit_us = until_us;
    advance_soon(l);
}

/* -- Confirming ----------------------------------------------------------- */

static void free_question(struct question *question)
{
    queue_remove(&question->queue);
    free(question->others);
    free(question);
}

static void end_waiters(struct queue *waiters, const struct error *error)
{
    while (!queue_empty(waiters)) {
        struct leadership_waiter *waiter =
            queue_object(waiters->next, struct leadership_waiter, queue);

        waiter->error = *error;
        finish(waiter);
    }
}

/* ERROR_NOT_LEADER: this node hasn't led without a break since EPOCH. ERROR_CANCELED. */
static int check_term(const struct leadership *l, uint64_t epoch, struct error *error)
{
    if (l->closing) {
        return error_set(error, ERROR_CANCELED, "The daemon is stopping");
    }
    if (l->view.epoch != epoch ||
        (l->options.raft != NULL && !raft_term_is_current(l->options.raft))) {
        return error_set(error, ERROR_NOT_LEADER,
                         "The term of this member as the leader has ended");
    }
    return ERROR_NONE;
}

/* A question that has its result needs no further answer. */
static void drop_held(struct question *question)
{
    for (size_t i = 0; i < question->n_others; i++) {
        if (question->others[i].state == INQUIRY_HELD) {
            question->others[i].state = INQUIRY_ENDED;
            question->n_out--;
        }
    }
    assert(question->n_out > 0); /* The request that brought the result. */
}

/* Counts the answer of one voter. YES is false if the voter didn't answer. Ends the waiters when
 * the result is certain. */
static void count_answer(struct question *question, bool yes)
{
    struct error error = ERROR_INIT;
    size_t majority = question->n_voters / 2 + 1;

    if (yes) {
        question->n_yes++;
    } else {
        question->n_no++;
    }
    if (question->settled) {
        return;
    }
    if (check_term(question->leadership, question->epoch, &error) != ERROR_NONE ||
        question->n_yes >= majority) {
        question->settled = true;
        end_waiters(&question->waiters, &error);
    } else if (question->n_no > question->n_voters - majority) {
        question->settled = true;
        error_set(&error, ERROR_NOT_LEADER,
                  "Only %zu of %zu voters confirm that this member still leads; %zu are needed",
                  question->n_yes, question->n_voters, majority);
        end_waiters(&question->waiters, &error);
    }
    if (question->settled) {
        drop_held(question);
    }
    if (question->settled && !queue_empty(&question->leadership->confirming)) {
        advance_soon(question->leadership);
    }
}

/* To be called when a request of QUESTION has ended. The last one frees QUESTION. */
static void end_request(struct question *question)
{
    struct leadership *l = question->leadership;

    if (--question->n_out == 0) {
        free_question(question);
        if (l->closing) {
            advance_soon(l);
        }
    }
}

static void on_own_answer(struct raft_request *request)
{
    struct question *question = request->data;

    count_answer(question, request->error.code == ERROR_NONE &&
                               request->leader_id == question->leadership->options.own_id);
    end_request(question);
}

bool leadership_read_answer(const struct peer_request *request, uint64_t *ret_leader_id)
{
    json_t *root;
    json_int_t leader;
    bool valid;

    if (request->error.code != ERROR_NONE || request->status != 200) {
        return false;
    }
    root = json_read(request->response_body, request->response_size, 0, NULL);
    valid = root != NULL && json_unpack(root, "{s:I}", "leader", &leader) == 0;
    json_decref(root);
    if (valid) {
        *ret_leader_id = (uint64_t)leader;
    }
    return valid;
}

static void submit(struct peers *peers, struct peer_request *request, uint64_t member_id,
                   uint64_t deadline_us, void (*done)(struct peer_request *request), void *data)
{
    peer_request_init(request);
    request->data = data;
    request->member_id = member_id;
    request->method = "POST";
    request->target = "/internal/cluster/leader";
    request->body = "{}";
    request->body_size = 2;
    request->deadline_us = deadline_us;
    request->done = done;
    peers_submit(peers, request);
}

static void on_member_answer(struct peer_request *request);

/* Sends the held inquiries for a voter, unless it has too many to answer. The other voters may
 * settle thousands of questions a second, and each unanswered one takes a connection. */
static void send_held(struct leadership *l, uint64_t member_id)
{
    size_t n_sent = 0;

    for (struct queue *link = l->questions.next; link != &l->questions; link = link->next) {
        struct question *question = queue_object(link, struct question, queue);

        for (size_t i = 0; i < question->n_others; i++) {
            struct inquiry *inquiry = &question->others[i];

            if (inquiry->member_id != member_id) {
                continue;
            }
            if (inquiry->state == INQUIRY_HELD && n_sent < LEADERSHIP_UNANSWERED_MAX) {
                inquiry->state = INQUIRY_SENT;
                submit(l->options.peers, &inquiry->request, member_id, question->deadline_us,
                       on_member_answer, inquiry);
            }
            n_sent += inquiry->state == INQUIRY_SENT;
        }
    }
}

static void on_member_answer(struct peer_request *request)
{
    struct inquiry *inquiry = request->data;
    struct question *question = inquiry->question;
    uint64_t leader_id;

    inquiry->state = INQUIRY_ENDED;
    count_answer(question, leadership_read_answer(request, &leader_id) &&
                               leader_id == question->leadership->options.own_id);
    arena_close(&request->arena);
    send_held(question->leadership, inquiry->member_id);
    end_request(question);
}

static void ask_own(struct question *question)
{
    raft_request_init(&question->own);
    question->own.data = question;
    question->own.kind = RAFT_ASK_LEADER;
    question->own.deadline_us = question->deadline_us;
    question->own.done = on_own_answer;
    question->n_out++;
    raft_submit(question->leadership->options.raft, &question->own);
}

void leadership_ask_member(struct peers *peers, struct peer_request *request, uint64_t member_id,
                           void (*done)(struct peer_request *request), void *data)
{
    submit(peers, request, member_id,
           clock_monotonic_us() + LEADERSHIP_QUESTION_MS * UINT64_C(1000), done, data);
}

/* Sends one question for all waiters in l->confirming. */
static int ask_voters(struct leadership *l)
{
    struct question *question = calloc(1, sizeof *question);

    if (question == NULL) {
        return ERROR_NO_MEMORY;
    }
    question->others = calloc(l->n_voters, sizeof *question->others);
    if (question->others == NULL) {
        free(question);
        return ERROR_NO_MEMORY;
    }
    question->leadership = l;
    question->epoch = l->view.epoch;
    question->n_voters = l->n_voters;
    question->deadline_us = clock_monotonic_us() + LEADERSHIP_QUESTION_MS * UINT64_C(1000);
    queue_init(&question->waiters);
    queue_move(&question->waiters, &l->confirming);
    queue_push(&l->questions, &question->queue);
    for (size_t i = 0; i < l->n_voters; i++) {
        if (l->voters[i] == l->options.own_id) {
            ask_own(question);
        } else {
            question->n_out++;
            question->others[question->n_others++] = (struct inquiry){
                .question = question, .member_id = l->voters[i], .state = INQUIRY_HELD};
            send_held(l, l->voters[i]);
        }
    }
    return ERROR_NONE;
}

/* True: this node and the member that WAITER names are a majority. */
static bool is_confirmed(const struct leadership *l, const struct leadership_waiter *waiter)
{
    size_t n_yes = 0;

    if (waiter->follower_id == 0 || leadership_followed(l) != l->options.own_id ||
        !raft_term_is_current(l->options.raft)) {
        return false;
    }
    for (size_t i = 0; i < l->n_voters; i++) {
        n_yes += l->voters[i] == l->options.own_id || l->voters[i] == waiter->follower_id;
    }
    return n_yes > l->n_voters / 2;
}

/* Ends the waiters that need no question. */
static void end_confirmed(struct leadership *l)
{
    const struct error none = ERROR_INIT;
    struct queue confirmed;
    struct queue *link;

    queue_init(&confirmed);
    for (link = l->confirming.next; link != &l->confirming;) {
        struct leadership_waiter *waiter = queue_object(link, struct leadership_waiter, queue);

        link = link->next;
        if (is_confirmed(l, waiter)) {
            queue_remove(&waiter->queue);
            queue_push(&confirmed, &waiter->queue);
        }
    }
    end_waiters(&confirmed, &none);
}

/* True: the last question of this epoch has no result yet. The next one waits for it, so that it
 * serves more reads. */
static bool awaits_answers(const struct leadership *l)
{
    const struct question *last;

    if (queue_empty(&l->questions)) {
        return false;
    }
    last = queue_object(l->questions.previous, struct question, queue);
    return !last->settled && last->epoch == l->view.epoch;
}

/* Sends a question if one is needed and possible. Else ends all waiters at once. */
static void advance_confirming(struct leadership *l)
{
    struct error error = ERROR_INIT;
    struct queue waiters;

    if (queue_empty(&l->confirming)) {
        return;
    }
    if (l->closing) {
        error_set(&error, ERROR_CANCELED, "The daemon is stopping");
    } else if (l->view.place != LEADERSHIP_HERE) {
        error_set(&error, ERROR_NOT_LEADER, "This member doesn't lead");
    } else if (l->options.raft != NULL && !l->knows_voters) {
        error_set(&error, ERROR_NOT_LEADER, "This member has only just become the leader");
    } else if (check_term(l, l->view.epoch, &error) == ERROR_NONE && l->options.raft != NULL &&
               (l->n_voters > 1 || l->voters[0] != l->options.own_id)) {
        end_confirmed(l);
        if (queue_empty(&l->confirming) || awaits_answers(l) || ask_voters(l) == ERROR_NONE) {
            return;
        }
        error_no_memory(&error);
    }
    queue_init(&waiters);
    queue_move(&waiters, &l->confirming);
    end_waiters(&waiters, &error);
}

void leadership_confirm(struct leadership *l, struct leadership_waiter *waiter)
{
    error_clear(&waiter->error);
    queue_push(&l->confirming, &waiter->queue);
    advance_soon(l);
}

/* -- Opening, closing and state ------------------------------------------- */

static void on_handle_closed(uv_handle_t *handle)
{
    struct leadership *l = handle->data;
    void (*closed)(void *data) = l->closed;
    void *data = l->closed_data;

    if (--l->n_handles > 0) {
        return;
    }
    free(l->voters);
    free(l);
    if (closed != NULL) {
        closed(data);
    }
}

static void close_handles(struct leadership *l)
{
    uv_close((uv_handle_t *)&l->timer, on_handle_closed);
    uv_close((uv_handle_t *)&l->next_turn, on_handle_closed);
}

static void advance(struct leadership *l)
{
    advance_awaiting(l);
    advance_confirming(l);
    if (l->closing && queue_empty(&l->questions) && queue_empty(&l->awaiting) &&
        queue_empty(&l->confirming) && !uv_is_closing((uv_handle_t *)&l->timer)) {
        close_handles(l);
    }
}

int leadership_open(const struct leadership_options *options, struct leadership **ret_leadership,
                    struct error *error)
{
    struct leadership *l = calloc(1, sizeof *l);

    if (l == NULL) {
        return error_no_memory(error);
    }
    l->options = *options;
    l->view = (struct leadership_view){
        .place = LEADERSHIP_HERE, .member_id = options->own_id, .epoch = 1};
    queue_init(&l->awaiting);
    queue_init(&l->confirming);
    queue_init(&l->questions);
    uv_timer_init(options->loop, &l->timer);
    uv_idle_init(options->loop, &l->next_turn);
    l->timer.data = l;
    l->next_turn.data = l;
    l->limit_us = CLOCK_NEVER_US;
    l->n_handles = 2;
    *ret_leadership = l;
    return ERROR_NONE;
}

void leadership_close(struct leadership *l, void (*closed)(void *data), void *data)
{
    assert(!l->closing);
    l->closing = true;
    l->options.raft = NULL; /* It may be freed before the last answer of a member arrives. */
    l->closed = closed;
    l->closed_data = data;
    advance_soon(l);
}

void leadership_get(const struct leadership *l, struct leadership_view *ret_view)
{
    *ret_view = l->view;
}

uint64_t leadership_followed(const struct leadership *l)
{
    uint64_t leader_id = 0;

    return l->options.raft != NULL && raft_leader_now(l->options.raft, &leader_id) ? leader_id : 0;
}

uint64_t leadership_term(const struct leadership *l)
{
    return l->options.raft != NULL ? raft_term_now(l->options.raft) : 0;
}

void leadership_forget(struct leadership *l, struct leadership_waiter *waiter)
{
    queue_remove(&waiter->queue);
    if (l->closing) {
        advance_soon(l);
    }
}

void leadership_suspect(struct leadership *l)
{
    if (l->options.raft != NULL) {
        raft_suspect(l->options.raft);
        l->options.on_suspect(l->options.data);
    }
}

int leadership_explain(struct leadership *l, struct error *error)
{
    error_set(error, ERROR_UNAVAILABLE, "No member leads");
    if (l->options.explain != NULL) {
        l->options.explain(l->options.data, error);
    }
    return (int)error->code;
}

void leadership_set_leader(struct leadership *l, uint64_t leader_id)
{
    if (l->view.member_id == leader_id) {
        return;
    }
    l->view.member_id = leader_id;
    l->view.place = leader_id == 0                   ? LEADERSHIP_NOWHERE
                    : leader_id == l->options.own_id ? LEADERSHIP_HERE
                                                     : LEADERSHIP_MEMBER;
    l->view.epoch++;
    /* The configuration may have changed under another leader. */
    l->knows_voters = false;
    advance_soon(l);
}

int leadership_set_voters(struct leadership *l, const uint64_t *ids, size_t n_ids,
                          struct error *error)
{
    uint64_t *voters;

    assert(n_ids > 0);
    voters = malloc(n_ids * sizeof *voters);
    if (voters == NULL) {
        return error_no_memory(error);
    }
    memcpy(voters, ids, n_ids * sizeof *voters);
    free(l->voters);
    l->voters = voters;
    l->n_voters = n_ids;
    l->knows_voters = true;
    return ERROR_NONE;
}

void leadership_enable(struct leadership *l, struct peers *peers, struct raft *raft)
{
    l->options.peers = peers;
    l->options.raft = raft;
}
