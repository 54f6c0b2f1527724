#include "traffic/probes/alarms.h"

static void put(struct alarm **place, struct alarm *alarm)
{
    *place = alarm;
    if (alarm != NULL) {
        alarm->place = place;
    }
}

/* Merges the heaps A and B, which may be NULL. The caller sets the root's NEXT and PLACE. */
static struct alarm *meld(struct alarm *a, struct alarm *b)
{
    struct alarm *root = b == NULL || (a != NULL && a->due_ms <= b->due_ms) ? a : b;
    struct alarm *other = root == a ? b : a;

    if (other != NULL) {
        put(&other->next, root->child);
        put(&root->child, other);
    }
    return root;
}

/* Merges the heaps of LIST in pairs, then the pairs from last to first, for logarithmic cost. */
static struct alarm *meld_all(struct alarm *list)
{
    struct alarm *pairs = NULL;
    struct alarm *root = NULL;

    while (list != NULL) {
        struct alarm *rest = list->next == NULL ? NULL : list->next->next;
        struct alarm *pair = meld(list, list->next);

        pair->next = pairs;
        pairs = pair;
        list = rest;
    }
    while (pairs != NULL) {
        struct alarm *rest = pairs->next;

        root = meld(pairs, root);
        pairs = rest;
    }
    return root;
}

/* The alarm's children take its place, since none is due before its parent. The libuv timer may
 * then expire with no alarm due. */
void alarm_cancel(struct alarm *alarm)
{
    if (alarm->ring != NULL) {
        struct alarm *heir = meld_all(alarm->child);

        if (heir != NULL) {
            put(&heir->next, alarm->next);
        }
        put(alarm->place, heir != NULL ? heir : alarm->next);
        *alarm = (struct alarm){0};
    }
}

static void on_timer(uv_timer_t *timer);

static void start_timer(struct alarms *alarms)
{
    uint64_t now_ms = uv_now(alarms->timer.loop);
    uint64_t due_ms = alarms->first->due_ms;

    uv_timer_start(&alarms->timer, on_timer, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

static void on_timer(uv_timer_t *timer)
{
    struct alarms *alarms = (struct alarms *)timer;

    while (alarms->first != NULL && alarms->first->due_ms <= uv_now(timer->loop)) {
        struct alarm *alarm = alarms->first;
        void (*ring)(struct alarm *) = alarm->ring;

        alarm_cancel(alarm);
        ring(alarm);
    }
    if (alarms->first != NULL) {
        start_timer(alarms);
    }
}

void alarms_init(struct alarms *alarms, uv_loop_t *loop)
{
    alarms->first = NULL;
    uv_timer_init(loop, &alarms->timer);
}

void alarm_set(struct alarms *alarms, struct alarm *alarm, uint64_t due_ms,
               void (*ring)(struct alarm *alarm))
{
    alarm_cancel(alarm);
    *alarm = (struct alarm){.ring = ring, .due_ms = due_ms};
    put(&alarms->first, meld(alarms->first, alarm));
    if (alarms->first == alarm) {
        start_timer(alarms);
    }
}
