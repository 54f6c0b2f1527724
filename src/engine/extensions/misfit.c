/* Keeps a node in Raft whose database doesn't fit a committed entry.
 *
 * Either this node's database or that of the entry's author is damaged, and the node can't tell
 * which. If it ended, one damaged leader would end all intact members. So it goes on storing entries
 * and voting, which need only its log. It applies no entries, hides its database, makes no snapshot
 * and doesn't stand for election, until the daemon has decided (cluster/own_copy.c). */
#include "engine/extensions/events.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

static void set_misfit(struct engine_control *control, uint64_t index)
{
    control->misfit_index = index;
    if (control->follower.misfit != NULL) {
        control->follower.misfit(control->follower.data, index);
    }
}

/* A leader would answer from its outdated database. After its next start it is a follower, unless
 * it is the only voter. */
static _Noreturn void end_leader(struct engine_control *control, uint64_t index)
{
    if (configurationVoterCount(&control->raft->configuration) == 1) {
        engine_event(LOG_LEVEL_ERROR,
                     "An entry doesn't fit the database of the only voter: ending the process. See "
                     "\"An entry doesn't fit\" in doc/how-to/damage.md",
                     LOG_INTEGER("entry", index));
        _exit(EXIT_FAILURE);
    }
    engine_keep_committed(control, index);
    engine_event(LOG_LEVEL_ERROR,
                 "An entry doesn't fit the database of this leader: ending the process. Start it "
                 "again, so that it compares its copy with the others",
                 LOG_INTEGER("entry", index));
    _exit(EX_TEMPFAIL);
}

void engine_begin_misfit(struct engine_control *control)
{
    uint64_t index = raft_last_applied(control->raft) + 1;

    if ((int)raft_state(control->raft) == RAFT_LEADER && !control->follower.survives_misfit) {
        end_leader(control, index);
    }
    engine_event(LOG_LEVEL_ERROR,
                 "An entry doesn't fit this member's database: applying no further entries. See "
                 "\"An entry doesn't fit\" in doc/how-to/damage.md",
                 LOG_INTEGER("entry", index));
    engine_keep_committed(control, index);
    set_misfit(control, index);
}

void engine_end_misfit(struct engine_control *control)
{
    if (control->misfit_index != 0) {
        set_misfit(control, 0);
    }
}
