/* ticket.h - keeps a relayed change from being carried out after its sender has given up on it.
 *
 * An attempt can be delayed for any time, while its sender repeats it and answers the client. The
 * id of a write isn't enough then: the id is pruned, a repetition that was refused or changed
 * nothing stores none, and a change of members has none. So each attempt carries a ticket that the
 * leader has issued before. The leader refuses an attempt
 *
 *   - with the ticket of another leader or term: the repetition may have gone to another leader;
 *   - with a ticket that is older than that of a repetition: it may be the attempt that was repeated;
 *   - with a ticket that is older than TICKET_LIFE_US: the attempt's id may have been pruned.
 *
 * The refusal has a new ticket, with which a sender that still waits tries again at once. So a
 * member pays one round trip in TICKET_LIFE_US, and one after each election. Only the leader's
 * clock is used, and only the leader reads a ticket's text. */
#ifndef LBSTATE_API_TICKET_H
#define LBSTATE_API_TICKET_H

#include <stdbool.h>
#include <stdint.h>

#define TICKET_SIZE    84 /* Four numbers, their separators and a NUL. */
#define TICKET_LIFE_US UINT64_C(20000000)

/* One period in which a member leads without a break. */
struct ticket_issuer {
    uint64_t member_id;
    uint64_t term;  /* Of the engine, which may be ahead of the loop. */
    uint64_t epoch; /* Of the loop (cluster/leadership.h). */
};

/* The leader's state. Valid when zeroed. Times are monotonic. */
struct tickets {
    uint64_t last_us;   /* The time in the last ticket. No two tickets have the same. */
    uint64_t oldest_us; /* Tickets with an earlier time are void. */
};

void ticket_issue(struct tickets *tickets, const struct ticket_issuer *issuer, uint64_t now_us,
                  char ret_ticket[TICKET_SIZE]);

/* True: an attempt with TICKET, which may be any text, may be carried out. FOLLOWS_LOSS: its sender
 * got TICKET after an earlier attempt had remained without an answer. An admitted attempt then
 * voids all older tickets. */
bool ticket_admit(struct tickets *tickets, const struct ticket_issuer *issuer, uint64_t now_us,
                  const char *ticket, bool follows_loss);

#endif
