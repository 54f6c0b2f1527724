/* claims.h - decides when this node answers for a held address, announces it, or yields it
 * (doc/development/traffic-protocol.md). An announcement is a gratuitous ARP, or an unsolicited
 * neighbour advertisement. The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_CLAIMS_H
#define LBSTATE_TRAFFIC_CLAIMS_H

#include "base/queue.h"
#include "traffic/link/frame.h"
#include "traffic/link/pace.h"

/* claims_run() sends at most CLAIMS_BURST frames at a time, and wants one call in each period. */
#define CLAIMS_BURST     32
#define CLAIMS_PERIOD_MS 4

/* What is done next for a claim. The first steps of the list are the most urgent. */
enum claim_step {
    CLAIM_ANNOUNCE,
    CLAIM_TRUST, /* Nobody has met the challenges. */
    CLAIM_CHALLENGE_AGAIN,
    CLAIM_CHALLENGE,
    CLAIM_REPEAT_SOON,
    CLAIM_DEFEND, /* Against a foreign machine. */
    CLAIM_REFRESH,
    CLAIM_REPEAT,
    CLAIM_REPEAT_LAST,
    CLAIM_REST,
    CLAIM_STEPS
};

/* How a node comes to answer for an address. */
struct claim_terms {
    bool is_stand_in;  /* The store names another holder, and doesn't confirm the claim. */
    bool is_announced; /* An earlier run has announced the address, so usually no client waits. */
    bool is_urgent;    /* The holder has just fallen silent, so nobody is challenged. */
    bool is_pulled;    /* For a stand-in: see PRIORITY_PULLED. */
    /* For a stand-in: the daemon that has requested a successor. Zeroed: none. */
    struct mac predecessor;
};

/* A held address that has a working interface. Embedded in its owner. All members are private. */
struct claim {
    struct queue link;
    struct queue in_round;
    enum claim_step step;
    bool is_stand_in;
    bool is_pulled;
    struct mac predecessor; /* Until the announcement is repeated. */
    bool is_announced;
    uint64_t due_us;
    uint64_t next_defence_us; /* Each of these three is an earliest time. */
    uint64_t next_foreign_defence_us;
    uint64_t next_challenge_us;
};

/* The claims of one family. */
struct claims {
    void *data;
    /* Sends an announcement (FRAME_CLAIM) or a challenge to all. False: the frame wasn't sent. */
    bool (*send)(void *data, struct claim *claim, enum frame_kind kind, bool is_private);
    /* True: this node asks on the link of CLAIM, and nobody answers. NULL: that never happens. */
    bool (*is_unanswered)(void *data, const struct claim *claim);
    /* CLAIM is new, or claims_is_unverified() has another result for it. May be NULL. */
    void (*on_verification_changed)(void *data, struct claim *claim);
    bool is_paced; /* The frames are ARP. */

    /* Private. */
    struct queue steps[CLAIM_STEPS]; /* Each queue is ordered by its claims' due times. */
    size_t n_claims;
    uint64_t confirmed_until_us;
    bool wants_refresh;
    uint64_t next_refresh_us; /* This and the next are earliest times. */
    uint64_t next_reminder_us;
    struct pace pace;
    uint64_t rush_start_us; /* The start of the second that N_RUSHED counts. */
    unsigned n_rushed;      /* Frames that were sent regardless of the pace. */
    uint64_t flood_until_us;
    struct queue round; /* The claims that claims_compare() has yet to name. */
    bool wants_round;
    uint64_t next_round_us;
};

/* What a contest depends on, besides the frame. */
struct contest {
    struct mac own;      /* The address of the interface. */
    bool is_isolated;    /* See segments_is_isolated(). */
    bool tells_priority; /* The sender knows private frames. */
    bool is_deaf;        /* The sender doesn't hear this node. */
};

/* The caller has set the public members of CLAIMS, and zeroed the others. */
void claims_init(struct claims *claims);

void claims_add(struct claims *claims, struct claim *claim, struct claim_terms terms,
                uint64_t now_us);
void claims_remove(struct claims *claims, struct claim *claim);

/* Changes only the term IS_STAND_IN of CLAIM. */
void claims_set_stand_in(struct claim *claim, bool is_stand_in);

enum claim_priority claims_get_priority(const struct claims *claims, const struct claim *claim,
                                        bool is_isolated, uint64_t now_us);

/* Another daemon may have some of the addresses, too. Soon sends a private challenge for each
 * address that isn't confirmed. */
void claims_compare(struct claims *claims);

/* Neighbours may remember another holder. Soon announces all addresses again. An address that isn't
 * confirmed gets a challenge a second before. */
void claims_refresh(struct claims *claims);

/* See link_confirm(). */
void claims_confirm(struct claims *claims, uint64_t until_us, uint64_t now_us);

/* The process hasn't run for so long that its addresses may have moved. */
void claims_verify_again(struct claims *claims, uint64_t now_us);

/* True: the node answers FRAME, which is a request, a probe or a ping for the address of CLAIM. The
 * caller sends the answer, and then calls claims_answered(). */
bool claims_may_answer(const struct claims *claims, const struct claim *claim,
                       const struct frame *frame, uint64_t now_us);
void claims_answered(struct claims *claims, struct claim *claim, const struct frame *frame,
                     uint64_t now_us);

/* True: the claim waits for another holder to meet its challenges. */
bool claims_is_unverified(const struct claim *claim);

/* A foreign machine has told the neighbours that it has the address of CLAIM. */
void claims_defend(struct claims *claims, struct claim *claim, uint64_t now_us);

/* The machine of claims_defend() has turned out to be a daemon, so no defence has to wait. */
void claims_hurry_defences(struct claims *claims, uint64_t now_us);

/* No foreign machine has the address now, but neighbours may remember such a machine. Announces the
 * address soon. */
void claims_repeat(struct claims *claims, struct claim *claim, uint64_t now_us);

/* Another lbtrafficd has sent FRAME for the address of CLAIM: an announcement, a challenge, or a private
 * answer. False: the node must yield, and remove CLAIM. */
bool claims_contest(struct claims *claims, struct claim *claim, const struct frame *frame,
                    const struct contest *contest, uint64_t now_us);

/* Sends what is due. The caller should read the waiting frames before. */
void claims_run(struct claims *claims, uint64_t now_us);

/* Returns when claims_run() has work, or CLOCK_NEVER_US if there is none. */
uint64_t claims_due_us(const struct claims *claims);

#endif
