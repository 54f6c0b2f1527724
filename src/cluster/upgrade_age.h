/* upgrade_age.h - how long this node has run since it was upgraded.
 *
 * The age counts only while lbstated runs, and by the monotonic clock. So no wrong date can raise it.
 * A file in the state directory carries it across restarts. Earlier releases ignore that file, but
 * their start changes the directory's stamp (node/state_stamp.h). The file has the stamp of the
 * run that wrote it, so the age begins anew after a downgrade. It does so after any doubt, too. */
#ifndef LBSTATE_CLUSTER_UPGRADE_AGE_H
#define LBSTATE_CLUSTER_UPGRADE_AGE_H

#include "cluster/file_job.h"
#include "node/state_dir.h"

#include <stdint.h>

/* Has one line: the program's schema version, the age in seconds, and the stamp. */
#define UPGRADE_AGE_FILE "upgrade-age"

/* When all nodes have this age, the schema is updated. No age is higher. */
#define UPGRADE_AGE_MAX_S UINT64_C(86400)

/* A stop loses at most so much of the age. */
#define UPGRADE_AGE_SAVE_S 60

/* -- At the start. These two block. -- */

/* Returns the age in seconds that the last run has stored. 0: there is no valid one. To be called
 * before state_stamp_check(). */
uint64_t upgrade_age_load(const struct state_dir *dir);

/* Stores AGE_S under the present stamp. A failure is only logged. */
void upgrade_age_save(const struct state_dir *dir, uint64_t age_s);

/* -- For the files of src/cluster; called on the loop. -- */

struct upgrade_age {
    uint64_t opened_us; /* Monotonic time at which the age was cluster_options.upgrade_age_s. */
    uint64_t save_us;   /* When the file is written next. */
    bool has_file;
    struct file_job job;
    uint64_t saved_s; /* The job's input. */
};

void upgrade_age_open(struct cluster *cluster);

/* Keeps the file current in the background. To be called once a second while the schema is older
 * than the program's. */
void upgrade_age_keep(struct cluster *cluster);

/* Deletes the file in the background, unless a write is under way. To be called once a second. */
void upgrade_age_drop(struct cluster *cluster);

#endif
