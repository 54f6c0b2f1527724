#include "traffic/control/session/own_copy.h"

#include "base/clock.h"
#include "base/log.h"
#include "traffic/control/failover/vip_failover.h"
#include "traffic/control/update/controller.h"

/* How long to wait for a leader before reading the local replica; longer than an election. */
#define LEADER_WAIT_US      UINT64_C(1000000)
#define IDENTITY_TIMEOUT_MS 1000

static void on_identity(void *data, const json_t *metadata)
{
    struct own_copy *copy = data;
    uint64_t member_id = (uint64_t)json_integer_value(json_object_get(metadata, "member_id"));

    if (member_id == 0) {
        copy->due_us = 0;
    } else if (copy->vips->member_id == 0) {
        copy->vips->failovers->n_members =
            (size_t)json_integer_value(json_object_get(metadata, "members"));
        protected_addresses_read_members(copy->vips->protected_addresses, metadata);
        catalog_set_level(&copy->vips->catalog,
                          json_integer_value(json_object_get(metadata, "level")));
        controller_set_member(copy->vips, member_id);
    }
}

static void on_event(void *data, const struct lbstate_watch_event *event)
{
    struct own_copy *copy = data;

    if (event->type != LBSTATE_WATCH_ALL || copy->vips->catalog.is_loaded) {
        return;
    }
    log_event(LOG_LEVEL_INFO, "store", "No leader answers; serving from this member's own copy",
              LOG_INTEGER("revision", event->revision));
    controller_recheck_health(copy->vips);
    catalog_apply(&copy->vips->catalog, event);
}

/* Logs only at debug level, because the watch of session.c warns about lbstated. */
static void on_loss(void *data, const char *reason)
{
    (void)data;
    log_event(LOG_LEVEL_DEBUG, "store", "Can't read this member's own copy",
              LOG_TEXT("reason", reason));
}

int own_copy_open(struct own_copy *copy, uv_loop_t *loop, const char *socket, struct vips *vips,
                  struct error *error)
{
    const struct caller_options identity = {.loop = loop,
                                            .socket = socket,
                                            .method = "GET",
                                            .path = "/internal/traffic/member",
                                            .timeout_ms = IDENTITY_TIMEOUT_MS,
                                            .quiet_until_us = CLOCK_NEVER_US,
                                            .data = copy,
                                            .done = on_identity};

    *copy = (struct own_copy){.vips = vips,
                              .options = {.loop = loop,
                                          .socket = socket,
                                          .is_local = true,
                                          .data = copy,
                                          .on_event = on_event,
                                          .on_loss = on_loss}};
    return caller_open(&copy->identity, &identity, error);
}

void own_copy_close(struct own_copy *copy)
{
    follower_close(&copy->follower);
    caller_close(&copy->identity);
}

void own_copy_note_lease(struct own_copy *copy, bool is_refused)
{
    if (!is_refused) {
        copy->due_us = 0;
    } else if (copy->due_us == 0) {
        copy->due_us = clock_monotonic_us() + LEADER_WAIT_US;
    }
}

int own_copy_advance(struct own_copy *copy, struct error *error)
{
    const struct vips *vips = copy->vips;
    int rv = follower_check(&copy->follower, error);

    /* Stop watching the replica once the records are loaded. They change only under a leader, and
     * session.c's own watch gets those changes. */
    if (vips->catalog.is_loaded) {
        follower_close(&copy->follower);
    }
    if (rv != ERROR_NONE || copy->due_us == 0 || clock_monotonic_us() < copy->due_us) {
        return rv;
    }
    if (vips->member_id == 0 && !copy->identity.is_busy) {
        caller_send(&copy->identity);
    }
    if (vips->member_id == 0 || vips->catalog.is_loaded || copy->has_followed) {
        return ERROR_NONE;
    }
    copy->has_followed = true;
    return follower_open(&copy->follower, &copy->options, error);
}
