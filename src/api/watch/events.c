#include "api/watch/events.h"

#include "base/clock.h"
#include "base/json_writer.h"

#include <assert.h>
#include <string.h>

static const char *const names[EVENT_N_TYPES] = {
    [EVENT_LOGGING] = "logging",
    [EVENT_OPERATION] = "operation",
    [EVENT_LIFECYCLE] = "lifecycle",
    [EVENT_NETWORK_ACL] = "network-acl",
};

const char *event_type_name(enum event_type type)
{
    return names[type];
}

bool event_type_parse(const char *name, size_t size, enum event_type *ret_type)
{
    for (size_t i = 0; i < EVENT_N_TYPES; i++) {
        if (strlen(names[i]) == size && memcmp(names[i], name, size) == 0) {
            *ret_type = (enum event_type)i;
            return true;
        }
    }
    return false;
}

void events_init(struct events *events, const char *location)
{
    *events = (struct events){.location = location};
    queue_init(&events->subscribers);
}

void events_add(struct events *events, struct events_subscriber *subscriber)
{
    queue_push(&events->subscribers, &subscriber->link);
}

void events_remove(struct events_subscriber *subscriber)
{
    queue_remove(&subscriber->link);
}

static bool is_for(const struct events_subscriber *subscriber, enum event_type type,
                   const char *project)
{
    return (subscriber->types & EVENT_TYPE_BIT(type)) != 0 &&
           (subscriber->project == NULL || project == NULL ||
            strcmp(subscriber->project, project) == 0);
}

bool events_are_wanted(const struct events *events, enum event_type type, const char *project)
{
    for (struct queue *link = events->subscribers.next; link != &events->subscribers;
         link = link->next) {
        if (is_for(queue_object(link, struct events_subscriber, link), type, project)) {
            return true;
        }
    }
    return false;
}

void event_write(struct buffer *out, const struct event *event)
{
    struct json_writer w;

    json_writer_init(&w, out, true);
    json_write_object_begin(&w);
    json_write_member(&w, "type", event_type_name(event->type));
    json_write_member(&w, "timestamp", event->timestamp);
    json_write_key(&w, "metadata");
    json_write_raw(&w, event->metadata, event->metadata_size);
    json_write_member(&w, "location", event->location);
    if (event->project != NULL) {
        json_write_member(&w, "project", event->project);
    }
    json_write_object_end(&w);
    buffer_append_char(out, '\n');
}

int events_compare_revision(const struct events *events, int64_t revision)
{
    int64_t latest = events->revisions[(uint64_t)revision % EVENTS_REVISIONS_MAX];

    return (latest > revision) - (latest < revision);
}

/* Records that the change REVISION was published. Returns false if it was published before, or is
 * too old to decide that. */
static bool note_revision(struct events *events, int64_t revision)
{
    int64_t *latest = &events->revisions[(uint64_t)revision % EVENTS_REVISIONS_MAX];

    if (revision == 0) {
        return true;
    }
    if (revision <= *latest) {
        return false;
    }
    *latest = revision;
    return true;
}

/* Calls the subscribers of EVENT. TEXT is NULL if the event is lost. */
static void deliver(struct events *events, const struct event *event, const char *text, size_t size)
{
    struct queue *link = events->subscribers.next;

    while (link != &events->subscribers) {
        struct events_subscriber *subscriber = queue_object(link, struct events_subscriber, link);

        link = link->next;
        if (is_for(subscriber, event->type, event->project)) {
            subscriber->deliver(subscriber, event, text, size);
        }
    }
}

void events_publish(struct events *events, const struct event *event)
{
    struct event whole = *event;
    char now[CLOCK_TEXT_SIZE];
    struct buffer text = {0};

    assert(event->type < EVENT_N_TYPES);
    if (!note_revision(events, event->revision)) {
        return;
    }
    events->published[event->type]++;
    if (!events_are_wanted(events, event->type, event->project)) {
        return;
    }
    if (whole.location == NULL) {
        whole.location = events->location;
    }
    if (whole.timestamp == NULL) {
        clock_wall_text(now);
        whole.timestamp = now;
    }
    if (whole.metadata != NULL) {
        event_write(&text, &whole);
    }
    if (whole.metadata == NULL || buffer_failed(&text)) {
        deliver(events, &whole, NULL, 0);
    } else {
        deliver(events, &whole, text.data, text.size);
    }
    buffer_close(&text);
}

void events_pass_on(struct events *events, const struct event *event, const char *text, size_t size)
{
    struct event foreign = *event;

    foreign.is_foreign = true;
    if (note_revision(events, event->revision)) {
        deliver(events, &foreign, text, size);
    }
}
