/* queue.h - an intrusive doubly linked list, first in, first out.
 *
 * struct queue is both the head and the link. An object has one as a member for each queue that it
 * can be in; queue_object() returns the object of a link. No memory is allocated. */
#ifndef LBSTATE_BASE_QUEUE_H
#define LBSTATE_BASE_QUEUE_H

#include <stdbool.h>
#include <stddef.h>

struct queue {
    struct queue *next;
    struct queue *previous;
};

#define queue_object(link, type, member) ((type *)(void *)((char *)(link)-offsetof(type, member)))

/* Runs a block for each object in QUEUE, from the first to the last. EACH names a new pointer to
 * TYPE, whose link is MEMBER. The block must not remove EACH. QUEUE is evaluated several times. */
#define QUEUE_FOR_EACH(type, each, queue, member)                                                  \
    for (type *each = queue_object_after(queue, NULL, offsetof(type, member)); (each) != NULL;     \
         (each) = queue_object_after(queue, each, offsetof(type, member)))

/* The same, but the block may remove and free EACH. It must not remove the next object. */
#define QUEUE_FOR_EACH_SAFE(type, each, queue, member)                                             \
    for (type *each = queue_object_after(queue, NULL, offsetof(type, member)), *each##_next;       \
         (each) != NULL &&                                                                         \
         (each##_next = queue_object_after(queue, each, offsetof(type, member)), true);            \
         (each) = each##_next)

/* Returns the object after OBJECT, or the first one if OBJECT is NULL. NULL: there is none. OFFSET is
 * that of the link in an object. */
static inline void *queue_object_after(const struct queue *queue, const void *object, size_t offset)
{
    const struct queue *link =
        object == NULL ? queue : (const void *)((const char *)object + offset);

    return link->next == queue ? NULL : (char *)link->next - offset;
}

static inline void queue_init(struct queue *queue)
{
    queue->next = queue;
    queue->previous = queue;
}

static inline bool queue_empty(const struct queue *queue)
{
    return queue->next == queue;
}

static inline void queue_push(struct queue *queue, struct queue *link)
{
    link->previous = queue->previous;
    link->next = queue;
    queue->previous->next = link;
    queue->previous = link;
}

/* Removes LINK from its queue. Removing it again does nothing. */
static inline void queue_remove(struct queue *link)
{
    link->previous->next = link->next;
    link->next->previous = link->previous;
    queue_init(link);
}

/* Puts LINK into QUEUE if IS_WANTED, and otherwise takes it out. A queued LINK keeps its place. */
static inline void queue_keep(struct queue *queue, struct queue *link, bool is_wanted)
{
    if (!is_wanted) {
        queue_remove(link);
    } else if (queue_empty(link)) {
        queue_push(queue, link);
    }
}

/* NULL: the queue is empty. */
static inline struct queue *queue_pop(struct queue *queue)
{
    struct queue *link = queue->next;

    if (link == queue) {
        return NULL;
    }
    queue_remove(link);
    return link;
}

/* Removes the first object of QUEUE and runs a block for it, until QUEUE is empty. The block may
 * change QUEUE. The arguments are those of QUEUE_FOR_EACH(). */
#define QUEUE_FOR_EACH_POP(type, each, queue, member)                                              \
    for (type * each; ((each) = queue_pop_object(queue, offsetof(type, member))) != NULL;)

static inline void *queue_pop_object(struct queue *queue, size_t offset)
{
    return queue_empty(queue) ? NULL : (char *)queue_pop(queue) - offset;
}

/* Moves all links of FROM to the end of TO. */
static inline void queue_move(struct queue *to, struct queue *from)
{
    if (queue_empty(from)) {
        return;
    }
    from->next->previous = to->previous;
    to->previous->next = from->next;
    from->previous->next = to;
    to->previous = from->previous;
    queue_init(from);
}

#endif
