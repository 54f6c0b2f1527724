#include "test/simulation/failover/process.h"

#include "test/simulation/failover/world.h"

#include <assert.h>
#include <stdlib.h>

#define TURNS_MAX 1000 /* In one millisecond. */

struct timer {
    struct wakeup wakeup; /* First, for on_timer(). */
    uv_timer_t *handle;
};

struct process *running;

void process_init(struct process *process, struct node *node, const char *name)
{
    *process = (struct process){.node = node, .name = name, .loop.data = process};
    queue_init(&process->wakeups);
}

bool process_is_awake(const struct process *process)
{
    return process->runs && !process->is_frozen && !process->node->is_stalled;
}

static struct wakeup *wakeup_of(struct queue *link)
{
    return queue_object(link, struct wakeup, link);
}

void wakeup_cancel(struct wakeup *wakeup)
{
    if (wakeup->due_ms != 0) {
        queue_remove(&wakeup->link);
        wakeup->due_ms = 0;
    }
}

void process_wake(struct process *process, struct wakeup *wakeup, uint64_t delay_ms,
                  void (*run)(struct wakeup *wakeup))
{
    struct queue *later;

    wakeup_cancel(wakeup);
    wakeup->due_ms = world.now_ms + delay_ms;
    wakeup->run = run;
    later = process->wakeups.next;
    while (later != &process->wakeups && wakeup_of(later)->due_ms <= wakeup->due_ms) {
        later = later->next;
    }
    queue_push(later, &wakeup->link);
}

void wakeup_set(struct wakeup *wakeup, uint64_t delay_ms, void (*run)(struct wakeup *wakeup))
{
    process_wake(running, wakeup, delay_ms, run);
}

void process_set_readable(struct process *process, int fd)
{
    if (process->polls[fd - FD_FIRST] != NULL) {
        process->readable |= 1U << (fd - FD_FIRST);
    }
}

uint64_t process_due_ms(const struct process *process)
{
    if (!process_is_awake(process)) {
        return NEVER;
    }
    if (process->readable != 0) {
        return world.now_ms;
    }
    return queue_empty(&process->wakeups) ? NEVER : wakeup_of(process->wakeups.next)->due_ms;
}

static void finish_closing(struct process *process)
{
    while (process->closing != NULL) {
        uv_handle_t *handle = process->closing;

        process->closing = handle->next_closing;
        if (handle->close_cb != NULL) {
            handle->close_cb(handle);
        }
    }
}

/* As in libuv, a process that wakes up reads its descriptors before it looks at its timers. */
static void take_turn(struct process *process)
{
    unsigned readable = process->readable;

    process->readable = 0;
    for (size_t i = 0; readable != 0; i++, readable >>= 1) {
        if ((readable & 1) != 0 && process->polls[i] != NULL) {
            process->polls[i]->poll_cb(process->polls[i], 0, UV_READABLE);
        }
    }
    finish_closing(process);
    while (!queue_empty(&process->wakeups) &&
           wakeup_of(process->wakeups.next)->due_ms <= world.now_ms) {
        struct wakeup *wakeup = wakeup_of(process->wakeups.next);

        wakeup_cancel(wakeup);
        wakeup->run(wakeup);
    }
    if (process->before_wait != NULL) {
        process->before_wait(process->node);
    }
}

void process_run(struct process *process)
{
    running = process;
    for (unsigned n = 0; process_due_ms(process) <= world.now_ms && !world.has_failed; n++) {
        if (n == TURNS_MAX) {
            world_fail("busy loop: %s of %s never waits", process->name, process->node->name);
        }
        take_turn(process);
    }
}

void process_reap(struct process *process)
{
    finish_closing(process);
    assert(queue_empty(&process->wakeups));
    process->readable = 0;
}

/* -- In place of libuv. Its own members of the handles hold the state. ----- */

uint64_t uv_now(const uv_loop_t *loop)
{
    (void)loop;
    return world.now_ms;
}

void uv_update_time(uv_loop_t *loop)
{
    (void)loop;
}

static struct timer *timer_of(const void *handle)
{
    return ((const uv_handle_t *)handle)->u.reserved[0];
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *handle)
{
    struct timer *timer = allocate(sizeof *timer);

    timer->handle = handle;
    handle->loop = loop;
    handle->type = UV_TIMER;
    handle->u.reserved[0] = timer;
    return 0;
}

static void on_timer(struct wakeup *wakeup)
{
    uv_timer_t *handle = ((struct timer *)wakeup)->handle;

    if (handle->repeat != 0) {
        wakeup_set(wakeup, handle->repeat, on_timer);
    }
    handle->timer_cb(handle);
}

int uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    handle->timer_cb = cb;
    handle->repeat = repeat;
    process_wake(handle->loop->data, &timer_of(handle)->wakeup, timeout, on_timer);
    return 0;
}

int uv_timer_stop(uv_timer_t *handle)
{
    wakeup_cancel(&timer_of(handle)->wakeup);
    return 0;
}

int uv_is_active(const uv_handle_t *handle)
{
    assert(handle->type == UV_TIMER);
    return timer_of(handle)->wakeup.due_ms != 0;
}

int uv_poll_init(uv_loop_t *loop, uv_poll_t *handle, int fd)
{
    assert(fd >= FD_FIRST && fd < FD_FIRST + FDS_MAX);
    handle->loop = loop;
    handle->type = UV_POLL;
    handle->u.fd = fd;
    return 0;
}

int uv_poll_start(uv_poll_t *handle, int events, uv_poll_cb cb)
{
    struct process *process = handle->loop->data;

    assert(events == UV_READABLE);
    handle->poll_cb = cb;
    process->polls[handle->u.fd - FD_FIRST] = handle;
    return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb close_cb)
{
    struct process *process = handle->loop->data;

    if (handle->type == UV_TIMER) {
        wakeup_cancel(&timer_of(handle)->wakeup);
        free(timer_of(handle));
    } else {
        process->polls[handle->u.fd - FD_FIRST] = NULL;
    }
    handle->close_cb = close_cb;
    handle->next_closing = process->closing;
    process->closing = handle;
}
