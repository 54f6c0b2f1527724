/* claims.h - decides when this node answers for a held address, announces it, or yields it
 * (doc/development/traffic-protocol.md). An announcement is a gratuitous ARP, or an unsolicited
 * neighbour advertisement. The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_CLAIMS_H
#define LBSTATE_TRAFFIC_CLAIMS_H

#include "base/queue.h"
#include "traffic/link/frame.h"
#include "traffic/link/pace.h"

/* claims_run() sends a burst of at most so many frames. Leave CLAIMS_PERIOD_MS between calls. */
#define CLAIMS_BURST     32
#define CLAIMS_PERIOD_MS 4

/* The next action for a claim. The most urgent steps come first. */
enum claim_step {
    CLAIM_ANNOUNCE,
    CLAIM_TRUST, /* No daemon has answered the challenges, so the claim becomes verified. */
    CLAIM_CHALLENGE_AGAIN,
    CLAIM_CHALLENGE,
    CLAIM_REPEAT_SOON,
    CLAIM_DEFEND, /* Announce the address again, because a foreign machine has claimed it. */
    CLAIM_REFRESH,
    CLAIM_REPEAT,
    CLAIM_REPEAT_LAST,
    CLAIM_REST,
    CLAIM_STEPS
};

/* The circumstances under which this node begins to answer for an address. */
struct claim_terms {
    bool is_stand_in;  /* The store names another node as the holder of the address. */
    bool is_announced; /* The daemon announced the address before its restart. */
    bool is_urgent;    /* The holder has just fallen silent: announce without first challenging. */
    bool is_pulled;    /* Taken only because it is tied to another address; see PRIORITY_PULLED. */
    /* For a stand-in: the daemon that has asked to hand the address over. Zeroed: none. */
    struct mac predecessor;
};

/* This node's claim to a held address with a working interface. Part of struct held. Private. */
struct claim {
    struct queue link;
    struct queue in_round;
    enum claim_step step;
    bool is_stand_in;
    bool is_pulled;
    struct mac predecessor; /* The daemon that handed the address over; briefly ignored. */
    bool is_announced;
    uint64_t due_us;
    uint64_t next_defence_us; /* When the node may next defend the address against a daemon. */
    uint64_t next_foreign_defence_us;
    uint64_t next_challenge_us;
};

/* All claims of one address family. */
struct claims {
    void *data;
    /* Broadcasts an announcement (FRAME_CLAIM) or a challenge. False: the frame wasn't sent. */
    bool (*send)(void *data, struct claim *claim, enum frame_kind kind, bool is_private);
    /* True: no machine on the link of CLAIM answers this node. The pointer may be NULL. */
    bool (*is_unanswered)(void *data, const struct claim *claim);
    /* Called when CLAIM is added, and when claims_is_unverified() changes. May be NULL. */
    void (*on_verification_changed)(void *data, struct claim *claim);
    bool is_paced; /* The public frames are ARP, so their rate is limited (pace.h). */

    /* Private. */
    struct queue steps[CLAIM_STEPS]; /* Each queue is ordered by its claims' due times. */
    size_t n_claims;
    uint64_t confirmed_until_us;
    bool wants_refresh;
    uint64_t next_refresh_us; /* The earliest time to announce all addresses again. */
    uint64_t next_reminder_us;
    struct pace pace;
    uint64_t rush_start_us; /* The start of the second that N_RUSHED covers. */
    unsigned n_rushed;      /* The addresses first announced since RUSH_START_US. */
    uint64_t flood_until_us;
    struct queue round; /* The claims for which claims_compare() has yet to send a challenge. */
    bool wants_round;
    uint64_t next_round_us;
};

/* What claims_contest() needs besides the frame, when another daemon claims a held address. */
struct contest {
    struct mac own;      /* The MAC address of this node's interface. */
    bool is_isolated;    /* This node is isolated; see segments_is_isolated(). */
    bool tells_priority; /* The rival's private frames arrive, so its priority can be learnt. */
    bool is_deaf;        /* The rival doesn't hear this node: it answers no hello. */
};

/* Initializes CLAIMS. The caller has set the public members, and zeroed the others. */
void claims_init(struct claims *claims);

void claims_add(struct claims *claims, struct claim *claim, struct claim_terms terms,
                uint64_t now_us);
void claims_remove(struct claims *claims, struct claim *claim);

void claims_set_stand_in(struct claim *claim, bool is_stand_in);

enum claim_priority claims_get_priority(const struct claims *claims, const struct claim *claim,
                                        bool is_isolated, uint64_t now_us);

/* Schedules a private challenge for each address that the store doesn't confirm. Call it when
 * another daemon may have some of this node's addresses, too. */
void claims_compare(struct claims *claims);

/* Schedules a new announcement of all addresses, for neighbours that may remember another holder.
 * An unconfirmed address first gets a challenge, and is announced a second later. */
void claims_refresh(struct claims *claims);

/* Tells CLAIMS that the leader confirms this node's addresses until UNTIL_US (link_confirm()). */
void claims_confirm(struct claims *claims, uint64_t until_us, uint64_t now_us);

/* Makes all claims unverified, unless they are confirmed. Call it after the process was frozen. */
void claims_verify_again(struct claims *claims, uint64_t now_us);

/* True: the node should answer FRAME, which is a request, a probe or a ping for the address of
 * CLAIM. The caller sends the answer, and then calls claims_answered(). It also calls that for a
 * FRAME_BLOCKED, which may follow an answer of the kernel. */
bool claims_may_answer(const struct claims *claims, const struct claim *claim,
                       const struct frame *frame, uint64_t now_us);
void claims_answered(struct claims *claims, struct claim *claim, const struct frame *frame,
                     uint64_t now_us);

/* True: the node has yet to learn by challenges whether another daemon has the address of CLAIM. */
bool claims_is_unverified(const struct claim *claim);

/* Announces the address of CLAIM again, because a foreign machine has claimed it. */
void claims_defend(struct claims *claims, struct claim *claim, uint64_t now_us);

/* Sends soon the announcements that claims_defend() has delayed by 10 s. Call it when a machine
 * that claimed an address turns out to be a daemon: the delay is meant for foreign machines. */
void claims_hurry_defences(struct claims *claims, uint64_t now_us);

/* Schedules one more announcement of CLAIM. Call it when a foreign machine has given the address
 * up, because neighbours may still remember that machine. */
void claims_repeat(struct claims *claims, struct claim *claim, uint64_t now_us);

/* Handles another daemon's FRAME for the address of CLAIM: an announcement, a challenge, or a
 * private answer. False: this node has lost the address, and the caller must remove CLAIM. */
bool claims_contest(struct claims *claims, struct claim *claim, const struct frame *frame,
                    const struct contest *contest, uint64_t now_us);

/* Sends the frames that are due. The caller should first read the frames that have arrived. */
void claims_run(struct claims *claims, uint64_t now_us);

/* Returns when claims_run() has work, or CLOCK_NEVER_US if there is none. */
uint64_t claims_due_us(const struct claims *claims);

#endif
