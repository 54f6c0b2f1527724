/* alarms.h - many timers (*alarms*) on one libuv timer. Each probed target needs a timer, and an
 * alarm takes a quarter of the memory. All functions and callbacks run on the loop; none fails. */
#ifndef LBSTATE_TRAFFIC_ALARMS_H
#define LBSTATE_TRAFFIC_ALARMS_H

#include <uv.h>

/* One timer, embedded in its owner. A zeroed alarm isn't set. All members are private. */
struct alarm {
    void (*ring)(struct alarm *alarm); /* NULL: the alarm isn't set. */
    uint64_t due_ms;

    /* The alarm's links in a pairing heap. */
    struct alarm *child;
    struct alarm *next;
    struct alarm **place; /* The pointer that points to this alarm. */
};

/* A set of alarms. It must not move in memory. The owner ends it by closing TIMER. */
struct alarms {
    uv_timer_t timer;
    struct alarm *first; /* Private. */
};

void alarms_init(struct alarms *alarms, uv_loop_t *loop);

/* Calls RING once, when uv_now() has reached DUE_MS, and not before this returns. An earlier setting of
 * ALARM is replaced. RING may set and cancel any alarm, but must set its own to a time in the future. */
void alarm_set(struct alarms *alarms, struct alarm *alarm, uint64_t due_ms,
               void (*ring)(struct alarm *alarm));

/* Stops ALARM, if it is set. The caller may then free ALARM. */
void alarm_cancel(struct alarm *alarm);

#endif
