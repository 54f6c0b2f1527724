/* alarms.h - many timers on one of libuv, whose own takes four times the memory. A node has a timer
 * for each target that it probes. All functions and callbacks run on the loop, and none can fail. */
#ifndef LBSTATE_TRAFFIC_ALARMS_H
#define LBSTATE_TRAFFIC_ALARMS_H

#include <uv.h>

/* Embedded in its owner. A zeroed one isn't set. All members are private. */
struct alarm {
    void (*ring)(struct alarm *alarm); /* NULL: it isn't set. */
    uint64_t due_ms;

    /* In a pairing heap. */
    struct alarm *child;
    struct alarm *next;
    struct alarm **place; /* The pointer to this one. */
};

/* It must not move. The owner ends it by closing TIMER. */
struct alarms {
    uv_timer_t timer;
    struct alarm *first; /* Private. */
};

void alarms_init(struct alarms *alarms, uv_loop_t *loop);

/* Calls RING once, when uv_now() has reached DUE_MS, and not before this returns. That replaces what
 * ALARM was set to. RING may set and cancel any alarm; its own must then be in the future. */
void alarm_set(struct alarms *alarms, struct alarm *alarm, uint64_t due_ms,
               void (*ring)(struct alarm *alarm));

/* ALARM needn't be set. It may be freed afterwards. */
void alarm_cancel(struct alarm *alarm);

#endif
