#include "traffic/kernel/stages.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

void stages_assign(struct address_state *state, struct address_state from)
{
    shared_service_ref(from.shared);
    shared_service_unref(state->shared);
    *state = (struct address_state){from.shared, from.shared != NULL && from.is_held};
}

struct frontend *stages_find(const struct stages *stages, const struct ip *address)
{
    return hash_table_object(hash_table_find(&stages->frontends, address, sizeof(*address)),
                             struct frontend, entry);
}

struct frontend *stages_next(const struct stages *stages, const struct frontend *frontend)
{
    return hash_table_object(
        hash_table_next(&stages->frontends, frontend == NULL ? NULL : &frontend->entry),
        struct frontend, entry);
}

struct frontend *stages_get(struct stages *stages, const struct ip *address)
{
    struct frontend *frontend = stages_find(stages, address);

    if (frontend != NULL) {
        return frontend;
    }
    frontend = xcalloc(1, sizeof(*frontend));
    frontend->address = *address;
    queue_init(&frontend->noted_link);
    queue_init(&frontend->committed_link);
    hash_table_add(&stages->frontends, &frontend->entry, &frontend->address,
                   sizeof(frontend->address));
    return frontend;
}

void stages_remove(struct stages *stages, struct frontend *frontend)
{
    hash_table_remove(&stages->frontends, &frontend->entry);
    queue_remove(&frontend->noted_link);
    queue_remove(&frontend->committed_link);
    shared_service_unref(frontend->noted.shared);
    shared_service_unref(frontend->committed.shared);
    shared_service_unref(frontend->loading.shared);
    shared_service_unref(frontend->loaded.shared);
    free(frontend);
}

static void enqueue(struct queue *queue, struct queue *link)
{
    if (queue_empty(link)) {
        queue_push(queue, link);
    }
}

void stages_note(struct stages *stages, struct frontend *frontend)
{
    frontend->notes_weights = false;
    enqueue(&stages->noted, &frontend->noted_link);
}

void stages_note_weights(struct stages *stages, const struct service *service)
{
    struct frontend *frontend = stages_find(stages, &service->address);
    struct shared_service *before;

    assert(frontend != NULL && frontend->noted.shared != NULL && !service->is_direct);
    before = frontend->noted.shared;
    frontend->noted.shared = shared_service_new(service, before->tag);
    shared_service_unref(before);
    frontend->notes_weights |= queue_empty(&frontend->noted_link);
    enqueue(&stages->noted, &frontend->noted_link);
}

void stages_commit(struct stages *stages)
{
    struct queue *link;

    while ((link = queue_pop(&stages->noted)) != NULL) {
        struct frontend *frontend = queue_object(link, struct frontend, noted_link);

        stages_assign(&frontend->committed, frontend->noted);
        frontend->commits_weights =
            frontend->notes_weights &&
            (frontend->commits_weights || queue_empty(&frontend->committed_link));
        enqueue(&stages->committed, &frontend->committed_link);
    }
}

void stages_retry_refused(struct stages *stages)
{
    struct frontend *frontend = NULL;

    while ((frontend = stages_next(stages, frontend)) != NULL) {
        if (frontend->is_refused) {
            enqueue(&stages->committed, &frontend->committed_link);
        }
    }
}

void stages_init(struct stages *stages)
{
    queue_init(&stages->noted);
    queue_init(&stages->committed);
}

void stages_close(struct stages *stages)
{
    struct frontend *next;

    for (struct frontend *frontend = stages_next(stages, NULL); frontend != NULL; frontend = next) {
        next = stages_next(stages, frontend);
        stages_remove(stages, frontend);
    }
    hash_table_close(&stages->frontends);
}
