/* carried_counts.h - counts the flows that have come from other nodes, and those of them that have
 * ended soon afterwards. So the log and the metrics show what a move did to open connections. */
#ifndef LBSTATE_TRAFFIC_CARRIED_COUNTS_H
#define LBSTATE_TRAFFIC_CARRIED_COUNTS_H

#include <stdint.h>

/* An end counts for this long after the flow has come. By then its probes are over. */
#define CARRIED_SOON_S 30

enum carried_end {
    CARRIED_CLOSED,  /* Both ends have closed the connection, or a UDP flow has expired. */
    CARRIED_RESET,   /* An end or this node has reset it. */
    CARRIED_REFUSED, /* The kernel had no room for the flow, or another flow has its ports. */
    N_CARRIED_ENDS
};

/* Since the start of the daemon. N_CARRIED includes those that have ended. */
struct carried_counts {
    uint64_t n_carried;
    uint64_t n_ended[N_CARRIED_ENDS];
};

/* What carried_counts_log() remembers. Zeroed at first; all members are private. */
struct carried_log {
    uint64_t n_announced;
    struct carried_counts summed_up;
    uint64_t due_ms; /* Of the next summary. 0: none is due. */
};

const char *carried_end_name(enum carried_end how);

/* Counts the end of a flow that came at INSERTED_S, if that is recent. INSERTED_S may be 0: never. */
void carried_counts_note_end(struct carried_counts *counts, enum carried_end how,
                             uint32_t inserted_s, uint32_t now_s);

/* Call it once a second. Logs how many flows have come, and CARRIED_SOON_S later how many have ended. */
void carried_counts_log(const struct carried_counts *counts, struct carried_log *log,
                        uint64_t now_ms);

#endif
