/* notice.h - decides whether to obey a member's notice that it continues without this one.
 *
 * The key of the sender proves nothing, because a restored copy of a member has the same key. So
 * this member asks the sender's address in the member directory:
 *
 *   it refuses our key   The notice is true: stop.
 *   it answers           The real member is alive, and the sender is a copy: ignore the notice.
 *   it is silent         Either the member was recovered on another machine, or the real one is down.
 *                        If it has been a member during this run, keep serving, because it is
 *                        probably restarting. Otherwise serve nothing. Stop if the silence lasts.
 *
 * The functions are pure. All times are monotonic. */
#ifndef LBSTATE_DAEMON_NOTICE_H
#define LBSTATE_DAEMON_NOTICE_H

#include <stdbool.h>
#include <stdint.h>

/* The longest silence while this member keeps serving. It covers the reboot of a machine. */
#define NOTICE_SERVING_US (600 * UINT64_C(1000000))
/* The longest silence while it serves nothing. It covers members that start one after the other. */
#define NOTICE_SUSPENDED_US (15 * UINT64_C(1000000))
/* A serving member forgets a notice that isn't repeated within this time. */
#define NOTICE_EXPIRY_US (10 * UINT64_C(1000000))

enum notice_state {
    NOTICE_NONE,
    NOTICE_DOUBTED,   /* The address is silent; this member serves. */
    NOTICE_SUSPENDED, /* The address is silent; this member must not serve. */
    /* The address has answered. It is asked again until the notice is repeated or expires, because
     * a leader refuses the key of a removed member only after its notice. */
    NOTICE_REFUTED,
    NOTICE_CONFIRMED, /* This member must stop. Final. */
};

enum notice_probe { NOTICE_PROBE_ANSWERED, NOTICE_PROBE_REFUSED, NOTICE_PROBE_SILENT };

/* The state for one other member. Starts zeroed. */
struct notice {
    enum notice_state state;
    bool met;          /* The member has answered or joined since this daemon started. */
    uint64_t first_us; /* When the current wait began. */
    uint64_t last_us;  /* When the notice last arrived. */
};

/* A notice has arrived. IN_PLACE: the sender says that it has the member's address. True: the sender
 * is known to be a copy, and the notice is settled. */
bool notice_receive(struct notice *notice, bool in_place, uint64_t now_us);

/* True: the member's address is to be asked. */
bool notice_needs_probe(const struct notice *notice);

/* Takes the result of asking the member's address. */
void notice_probed(struct notice *notice, enum notice_probe result, uint64_t now_us);

#endif
