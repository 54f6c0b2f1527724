#include "api/user_wait.h"

#include "api/requestor.h"

/* The lookup's thread can't wake the loop, because it may outlive the loop. So the loop polls. */
#define POLL_MS 2

/* Lives in the arena of the call. */
struct wait {
    uv_timer_t timer;
    struct api_call *call;
    void (*proceed)(struct api_call *call);
    bool is_client_gone;
};

static void on_closed(uv_handle_t *timer)
{
    const struct wait *wait = timer->data;
    struct api_call *call = wait->call;

    call->http->data = call;
    call->http->on_gone = NULL;
    if (wait->is_client_gone) {
        api_fail(call, ERROR_CANCELED, "The client has disconnected");
    } else {
        wait->proceed(call);
    }
}

static void on_timer(uv_timer_t *timer)
{
    const struct wait *wait = timer->data;

    if (wait->is_client_gone || !requestor_is_pending(wait->call->http)) {
        uv_close((uv_handle_t *)timer, on_closed);
    }
}

static void on_gone(struct http_request *http)
{
    struct wait *wait = http->data;

    wait->is_client_gone = true;
}

void user_wait(struct api_call *call, void (*proceed)(struct api_call *call))
{
    struct wait *wait;

    if (!requestor_is_pending(call->http)) {
        proceed(call);
        return;
    }
    wait = api_alloc(call, sizeof *wait);
    if (wait == NULL) {
        return;
    }
    *wait = (struct wait){.timer.data = wait, .call = call, .proceed = proceed};
    call->http->data = wait;
    call->http->on_gone = on_gone;
    uv_timer_init(call->api->loop, &wait->timer);
    uv_timer_start(&wait->timer, on_timer, POLL_MS, POLL_MS);
}
