/* drain_progress.h - tells a backend that is *draining* from one that is *drained*: the second has no
 * connection left, so its server can be stopped. */
#ifndef LBSTATE_CTL_DRAIN_PROGRESS_H
#define LBSTATE_CTL_DRAIN_PROGRESS_H

#include "ctl/commands/mention.h"
#include "ctl/commands/traffic/traffic_read.h"

#include <stdint.h>

/* Gives each of the array BACKENDS that is still draining the members that
 * backend_state_append() prints. INFO is that of `lb info`. REVISION is the load balancer's, or 0 if it
 * is unknown. */
void drain_progress_mark(json_t *backends, const json_t *info, int64_t revision);

/* Returns until when a command asks holders for counts. Later backends are only "draining". */
uint64_t drain_progress_deadline_us(const struct ctl *ctl);

/* The same as drain_progress_mark() for BACKENDS of the load balancer of READER, whose holder it asks
 * until DEADLINE_US; or the stand-in that STATUS names, which may be NULL. The counts only inform, so
 * there is no error. False: a read has failed, and the backends are "draining" without a count. */
bool drain_progress_read(struct traffic_reader *reader, const struct traffic_status *status,
                         json_t *backends, uint64_t deadline_us);

/* The same for MARKED, the backends of the first items of the list "inactive" of STATUS. */
void drain_progress_read_status(struct ctl *ctl, const struct traffic_status *status,
                                json_t *marked);

/* Makes those of the array BACKENDS that have the state drain "draining" without a count. */
void drain_progress_doubt(json_t *backends);

/* How often a command that waits asks for the count. */
#define DRAIN_COUNT_PAUSE_US (2 * 1000 * 1000)

/* The open connections that a command waits for, by its last questions. Begins zeroed. */
struct drain_count {
    int64_t n_open;    /* 0: none, or unknown. */
    bool has_open;     /* A member that is waited for has some, counted or not. */
    char silence[512]; /* Names the members that are waited for, but give no count. "": none. */
};

/* Sets the silence of COUNT. MEMBERS has their names with the causes, or is NULL. */
void drain_count_name_silent(struct drain_count *count, struct mention *members);

/* Prints "KIND NAME is draining (3 open)" to ctl->err if N_OPEN is new, and isn't 0. */
void drain_count_update(const struct ctl *ctl, struct drain_count *count, const char *kind,
                        const char *name, int64_t n_open);

/* Returns LBSTATE_TIMEOUT, with a message that begins with STATE. WHY is NULL if COUNT has the cause.
 * The verb `disable` of COMMAND would end open connections. */
int drain_count_time_out(const struct ctl *ctl, const struct drain_count *count, const char *state,
                         const char *why, const char *command, struct lbstate_error *error);

#endif
