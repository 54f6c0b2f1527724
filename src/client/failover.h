/* failover.h - decides at which member of a remote a transfer is tried, and whether it is tried again.
 *
 * A member that hangs looks like a request that takes long. So when a transfer hears nothing, the
 * member gets a probe: a small read that needs the leader. Only if that fails, too, the transfer is
 * given up there. */
#ifndef LBSTATE_CLIENT_FAILOVER_H
#define LBSTATE_CLIENT_FAILOVER_H

#include "client/transfer.h"

/* In place of curl's result: the transfer was given up, because its member hangs. */
#define FAILOVER_SILENT CURLE_ABORTED_BY_CALLBACK

/* The state of a client. Valid when zeroed. */
struct failover {
    size_t member;     /* New transfers begin there. */
    bool has_answered; /* A member has answered this client. */
    unsigned n_probes; /* Those that have failed since the last answer. */
};

enum failover_step {
    FAILOVER_END,
    FAILOVER_NEXT,      /* The transfer begins again, at the next member. */
    FAILOVER_NEXT_ROUND /* The same after a pause, because all members have failed. */
};

/* To be called each time after transfer_begin(). Returns false if there is no memory. */
bool failover_aim(const struct failover *failover, struct transfer *transfer);

/* To be called after each attempt, with curl's RESULT or FAILOVER_SILENT. */
enum failover_step failover_judge(struct failover *failover, struct transfer *transfer,
                                  CURLcode result);

/* Works as transfer_outcome(), but takes the earlier attempts into account. */
int failover_outcome(struct transfer *transfer, CURLcode result,
                     struct lbstate_response *ret_response, struct lbstate_error *error);

/* True: TRANSFER runs, has heard nothing for some time, and could go on at another member. */
bool failover_is_stuck(const struct transfer *transfer);

/* Returns a probe for the member of STUCK, ready for curl; NULL if there is no memory. SETTINGS are
 * those of the client, without project and target. */
struct transfer *failover_new_probe(const struct failover *failover,
                                    const struct transfer_settings *settings,
                                    const struct transfer *stuck);

/* To be called when curl is done with PROBE. Returns whether its member is of use. */
bool failover_judge_probe(struct failover *failover, struct transfer *probe, CURLcode result);

#endif
