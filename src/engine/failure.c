/* Ends the process after an error that the engine can't continue from.
 *
 * Raft's state in memory is then ahead of its files, or half changed. A regular stop would send
 * messages and write files from that state. Raft survives a crash at any point, so the process ends
 * at once, and the next start continues from the files. */
#include "engine/extensions/events.h"
#include "engine/raft_types.h"
#include "engine/state.h"

#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

void engine_fail(const char *action, const char *reason)
{
    engine_event(
        LOG_LEVEL_ERROR,
        "The engine can't continue: ending the process. Check the memory, the disk and the "
        "limit of open files, then start it again",
        LOG_TEXT("action", action), LOG_TEXT("reason", reason));
    engine_rewrite_at_end(engine_state());
    _exit(EX_TEMPFAIL);
}

void engine_fail_diverged(const struct raft *raft, uint64_t leader_id)
{
    engine_event(LOG_LEVEL_ERROR,
                 "This member's log contradicts the leader's: ending the process. A member was "
                 "probably restored from an old copy, so this one may have writes that the cluster "
                 "lacks. Remove the member with --force, move its state directory aside "
                 "and join again. See doc/how-to/replace-node.md",
                 LOG_INTEGER("leader", leader_id), LOG_INTEGER("term", raft->current_term),
                 LOG_INTEGER("committed", raft->commit_index));
    _exit(EXIT_FAILURE);
}

void engine_fail_unknown_format(struct raft *raft)
{
    engine_event(LOG_LEVEL_ERROR,
                 "An entry of the log has an unknown format: ending the process. A newer version "
                 "of lbstate has written it. Install that version on this member",
                 LOG_INTEGER("entry", raft_last_applied(raft) + 1));
    _exit(EXIT_FAILURE);
}

#if defined(LBSTATE_ENGINE_COWSQL)

/* After an error here the engine would skip the rest of its step, and free received entries twice.
 * Raft allows for lost messages, so this counts as one. */
int __wrap_UvSend(struct raft_io *io, struct raft_io_send *request,
                  const struct raft_message *message, raft_io_send_cb done)
{
    int rv = __real_UvSend(io, request, message, done);

    if (rv != 0) {
        done(request, rv);
    }
    return 0;
}

#else

static __thread bool is_closing;

void __wrap_raft_close(struct raft *raft, void (*done)(struct raft *))
{
    is_closing = true;
    __real_raft_close(raft, done);
    is_closing = false;
}

/* After any error in a tick or a message, dqlite would silently ignore all further ones. */
void __wrap_convertToUnavailable(struct raft *raft)
{
    if (!is_closing) {
        const char *reason = raft_errmsg(raft);

        engine_fail("running Raft", reason[0] == '\0' ? "the engine gives no reason" : reason);
    }
    __real_convertToUnavailable(raft);
    engine_cancel_snapshot();
}

#endif
