/* events.h - the hub for events: delivers published events to subscribers.
 *
 * The hub doesn't know how a subscriber sends events to its client. It exchanges events with other
 * members through its normal functions: event_follower.h passes their events to events_pass_on(),
 * and event_feed.h is a subscriber that keeps this member's events for them.
 *
 * All functions are called on the loop's thread. */
#ifndef LBSTATE_API_EVENTS_H
#define LBSTATE_API_EVENTS_H

#include "base/buffer.h"
#include "base/queue.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum event_type {
    EVENT_LOGGING,
    EVENT_OPERATION,
    EVENT_LIFECYCLE,
    EVENT_NETWORK_ACL,
    EVENT_N_TYPES
};

/* Bits for sets of types. */
#define EVENT_TYPE_BIT(TYPE) (1U << (TYPE))
#define EVENT_TYPES_ALL      (EVENT_TYPE_BIT(EVENT_N_TYPES) - 1)

/* "lifecycle". */
const char *event_type_name(enum event_type type);
/* Returns false for an unknown type. NAME need not end in a NUL. */
bool event_type_parse(const char *name, size_t size, enum event_type *ret_type);

/* Number of published changes that are remembered, to recognise repeated writes. Clients repeat a
 * write within seconds. */
#define EVENTS_REVISIONS_MAX 8192

struct event {
    enum event_type type;
    int64_t revision;      /* Of the change; 0: there is none. Each revision is published once. */
    const char *timestamp; /* In the format of clock_wall_text(); NULL: now. */
    const char *location;  /* The name of the member; NULL: the one given to events_init(). */
    /* NULL: the event has no project, and is sent to subscribers of every project. */
    const char *project;
    const char *metadata; /* One JSON value; NULL: there was no memory for it. */
    size_t metadata_size;
    bool is_foreign; /* Set by the hub: another member published the event. */
};

/* Appends EVENT as subscribers get it. Timestamp, location and metadata must be set. On any
 * thread. */
void event_write(struct buffer *out, const struct event *event);

/* Embedded in the subscriber's struct. */
struct events_subscriber {
    unsigned types; /* A set of EVENT_TYPE_BIT(). */
    /* The subscriber gets the events of this project, and events without a project. NULL: all
     * events. Borrowed. */
    const char *project;
    /* Called with each event. TEXT is the event in Incus' format: a JSON object in one line, with a
     * newline. TEXT is NULL if there was no memory for it: the event is lost, and the client should
     * learn that. The function may remove its own subscriber, but no other one, and must not
     * publish. */
    void (*deliver)(struct events_subscriber *subscriber, const struct event *event,
                    const char *text, size_t size);
    struct queue link; /* Private. */
};

struct events {
    struct queue subscribers;
    const char *location;
    /* Number of published events, for metrics; includes events without subscribers. */
    uint64_t published[EVENT_N_TYPES];
    /* The latest revisions that were published. Each is at the index revision %
     * EVENTS_REVISIONS_MAX. */
    int64_t revisions[EVENTS_REVISIONS_MAX];
};

/* LOCATION is used for events without a location, and is borrowed. */
void events_init(struct events *events, const char *location);

void events_add(struct events *events, struct events_subscriber *subscriber);
void events_remove(struct events_subscriber *subscriber);

/* True: a subscriber would get an event of TYPE and PROJECT. If not, the caller needn't write the
 * metadata. */
bool events_are_wanted(const struct events *events, enum event_type type, const char *project);

/* Returns 0 if REVISION was published, and less if it wasn't. More: it is too old to tell, and
 * would be dropped. */
int events_compare_revision(const struct events *events, int64_t revision);

/* Delivers EVENT to its subscribers, in the order in which they were added. Does nothing if an
 * event with its revision was published before, because a repeated write publishes its event
 * again. */
void events_publish(struct events *events, const struct event *event);

/* As events_publish(), for an event of another member. TEXT is the whole event. EVENT needs only
 * type, project and revision. The event doesn't count in this member's metrics. */
void events_pass_on(struct events *events, const struct event *event, const char *text,
                    size_t size);

#endif
