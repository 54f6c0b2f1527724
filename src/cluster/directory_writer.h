/* directory_writer.h - changes the member directory without file work on the loop.
 *
 * A change takes effect when it is on disk. So a member never uses or confirms a directory that it
 * would lack after a power failure. Changes that arrive during a write are merged into the next
 * one, so a hung disk holds two directories at most. A failed write is logged and dropped;
 * heartbeats and announcements repeat their changes. All functions are for the loop. */
#ifndef LBSTATE_CLUSTER_DIRECTORY_WRITER_H
#define LBSTATE_CLUSTER_DIRECTORY_WRITER_H

#include "cluster/file_job.h"
#include "tunnel/directory.h"

/* Part of struct cluster; zeroed at first. */
struct directory_writer {
    struct file_job job;
    const struct directory *writing; /* NULL: no write is under way. */
    const struct directory *next;    /* Follows WRITING and includes its changes; may be NULL. */
    uint64_t n_ended;                /* Writes that have ended. */
    struct error error;              /* The result of the last of them. */
};

/* Returns the directory with all changes, also those that aren't on disk yet. To be freed with
 * directory_free(). */
const struct directory *directory_writer_latest(struct cluster *c);

/* Replaces the directory if DIRECTORY is newer. Takes over DIRECTORY. */
void directory_writer_set(struct cluster *c, struct directory *directory);

/* Sets the current address of member ID. Errors: those of directory_with_move(). */
MUST_CHECK int directory_writer_move(struct cluster *c, uint64_t id, const char *address,
                                     struct error *error);

/* Returns the number of the write that stores all changes so far; 0: no change is waiting. */
uint64_t directory_writer_pending(const struct cluster *c);

/* True: the write with NUMBER, which may be 0, has ended; RET_RESULT then has its result. The tasks
 * are advanced after each write. */
bool directory_writer_has_ended(const struct cluster *c, uint64_t number, struct error *ret_result);

#endif
