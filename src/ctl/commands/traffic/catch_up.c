#include "ctl/commands/traffic/catch_up.h"

#include "base/clock.h"
#include "base/xalloc.h"
#include "ctl/args.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/text.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

/* After each move, the nodes are behind for a moment. That needs no message. */
#define SILENT_US UINT64_C(1000000)

#define PAUSE_NS 100000000

static bool is_running(const struct status_node *node)
{
    const struct aged_lease *lease = traffic_lease_of(node);

    return lease->fresh &&
           (lease->body.phase == LEASE_STARTING || lease->body.phase == LEASE_SERVING);
}

static bool is_awaited_holder(const struct catch_up *wait, const struct status_node *node)
{
    return is_running(node) && node->n_held > 0 &&
           (wait->holder == NULL || strcmp(node->name, wait->holder) == 0);
}

static bool is_awaited_standby(const struct catch_up *wait, const struct status_node *node)
{
    return is_running(node) && node->lease->body.failure[0] == '\0' &&
           (wait->holder == NULL || !node->evacuated) &&
           (wait->taker == NULL || strcmp(node->name, wait->taker) == 0);
}

static bool is_behind(const struct status_node *standby, const struct status_node *holder)
{
    for (size_t i = 0; i < standby->lease->body.n_copies_behind; i++) {
        const int64_t id = standby->lease->body.copies_behind[i].member_id;

        if (id == 0 ? standby != holder : id == holder->id) {
            return true;
        }
    }
    return false;
}

/* Finds the names of the first pair of members that WAIT is for. They point into STATUS. */
static bool find_pair(const struct catch_up *wait, const struct traffic_status *status,
                      const char **ret_standby, const char **ret_holder)
{
    for (size_t i = 0; i < status->n_members; i++) {
        const struct status_node *standby = &status->members[i];

        for (size_t j = 0; is_awaited_standby(wait, standby) && j < status->n_members; j++) {
            if (is_awaited_holder(wait, &status->members[j]) &&
                is_behind(standby, &status->members[j])) {
                *ret_standby = standby->name;
                *ret_holder = status->members[j].name;
                return true;
            }
        }
    }
    return false;
}

bool catch_up_must_wait(struct catch_up *wait, const struct traffic_status *status)
{
    const uint64_t now_us = clock_monotonic_us();
    const bool has_time = now_us < wait->deadline_us;
    struct buffer text = {0};
    const char *standby;
    const char *holder;

    if (!find_pair(wait, status, &standby, &holder)) {
        return false;
    }
    if (!has_time) {
        buffer_printf(&text,
                      "%s hasn't caught up with the open connections of %s, so a move may reset "
                      "some of them. See `lbctl status`.",
                      standby, holder);
        text_print_line(wait->ctl->err, "Warning", xalloc_string(&text));
    } else if (wait->notice_us == 0) {
        wait->notice_us = now_us + SILENT_US;
    } else if (now_us >= wait->notice_us && wait->ctl->arguments->values[OPTION_QUIET] == NULL) {
        wait->notice_us = CLOCK_NEVER_US;
        buffer_printf(&text,
                      "Waiting up to %u s until %s has caught up with the open connections of %s.",
                      (unsigned)((wait->deadline_us - now_us + 999999) / 1000000), standby, holder);
        text_print_line(wait->ctl->err, "Note", xalloc_string(&text));
    }
    buffer_close(&text);
    return has_time;
}

void catch_up_before_move(const struct ctl *ctl, const char *holder, const char *taker)
{
    const uint64_t limit_us = clock_monotonic_us() + CATCH_UP_MOVE_MS * UINT64_C(1000);
    const uint64_t timeout_us = arguments_deadline_us(ctl->arguments);
    struct catch_up wait = {
        .ctl = ctl, .holder = holder, .taker = taker, .deadline_us = MIN(limit_us, timeout_us)};
    struct arguments arguments = *ctl->arguments;
    struct ctl each_attempt = *ctl;
    struct lbstate_error ignored; /* The move itself fails for the same cause, or works. */
    struct status_reading status = {0};

    arguments.timeout_ms = 0; /* Otherwise each reading would wait that long for a leader. */
    each_attempt.arguments = &arguments;
    while (traffic_read_status(&each_attempt, &status, &ignored) == LBSTATE_OK &&
           catch_up_must_wait(&wait, &status.body)) {
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    }
    status_reading_close(&status);
}
