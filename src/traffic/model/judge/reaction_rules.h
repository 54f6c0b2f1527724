/* reaction_rules.h - decides for how long a target whose clients fail is diverted, and when an
 * address moves because its clients fail on all backends. reactions.h applies the decisions. Pure
 * functions; times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_REACTION_RULES_H
#define LBSTATE_TRAFFIC_REACTION_RULES_H

#include "traffic/model/judge/judge.h"

enum reaction_kind { REACTION_NONE, REACTION_DIVERSION, REACTION_MOVE };

/* Returns the reaction that may help against VERDICT. Doubt gets none. Neither do strangers or a
 * single client, because anybody could cause their failures. A failing service moves no address.
 *
 * HAS_ALTERNATIVE: the port has a usable target that isn't at VERDICT's ONLY_BACKEND, as when affinity
 * has sent all clients to one backend. That backend is then diverted. If the node is at fault, the
 * clients fail at the next backend, too, and a later verdict moves the address. */
enum reaction_kind reaction_choose(const struct verdict *verdict, bool has_alternative);

/* True if VERDICT asks to divert BACKEND. VERDICT is NULL, or has got REACTION_DIVERSION. */
bool reaction_accuses(const struct verdict *verdict, const struct ip *backend);

/* -- One backend fails its clients ------------------------------------------ */

#define DIVERSION_FIRST_S   60
#define DIVERSION_DOUBLINGS 5

/* The diversions of one target. A zeroed struct has had none. */
struct diversion_timer {
    uint32_t until_s; /* When the last diversion ends, or has ended. */
    uint8_t n_in_row;

    /* From the verdict that has caused the last diversion. */
    uint8_t failure; /* An enum outcome_kind. */
    uint16_t n_failed;
    uint16_t n_sampled;
};

/* Begins a diversion, unless one is running. Only clients can show a repair, and some of them fail
 * at each try. So a diversion lasts twice as long as the last one, unless the target has served for
 * the longest time of a diversion since then. */
void diversion_timer_start(struct diversion_timer *timer, const struct verdict *verdict,
                           uint64_t now_us);

/* Ends a running diversion early. */
void diversion_timer_stop(struct diversion_timer *timer, uint64_t now_us);

bool diversion_timer_runs(const struct diversion_timer *timer, uint64_t now_us);

/* Returns the whole length of the last diversion. TIMER must have had one. */
unsigned diversion_timer_get_minutes(const struct diversion_timer *timer);

/* The targets of one port that pass their probes. A diverted target gets no client that could show
 * its repair. So a diversion is safe only while the targets that get its clients serve them.
 * Starts zeroed. All members are private. */
struct diversion_census {
    size_t n_targets;
    size_t n_failing;     /* Including the diverted ones. */
    uint64_t diverted_us; /* When the oldest running diversion began. 0: none runs. */
    bool has_undiverted_failing;
    uint64_t onset_us; /* When the latest new fault of such a target began. 0: there is none. */
};

/* Adds the target at ADDRESS. judge_port() must have seen the port's HISTORY. IS_ACCUSED: a verdict
 * asks for the target's diversion. */
void diversion_census_add(struct diversion_census *census, const struct port_history *history,
                          const struct ip *address, const struct diversion_timer *timer,
                          bool is_accused, uint64_t now_us);

/* True if all failing targets can be diverted, as they are at most half. Otherwise a diversion would
 * send more clients to one that fails. */
bool diversion_census_has_room(const struct diversion_census *census);

/* True if the port's diversions must end, because a target fails that gets their clients. They go
 * on only if that target's fault is older than they are, and it can soon be diverted, too. */
bool diversion_census_must_end(const struct diversion_census *census);

/* -- The clients fail on all backends --------------------------------------- */

/* A verdict outlasts its fault. So a move needs a failed connection that has begun at least this
 * long after the verdict, while the probes have kept passing. */
#define MOVE_WAIT_US UINT64_C(3000000)

/* The next holder needs time for a verdict of its own. So the clients still count as failing after
 * a move, until that node has served them, but at most for as long as a verdict outlasts a failure. */
#define MOVE_UNCONFIRMED_US JUDGE_MEMORY_US

/* Failures become known later than successes, by less than this time. */
#define MOVE_CONFIRMATION_US UINT64_C(5000000)

/* True if the connections that began after SINCE_US show that the port serves: one that is
 * MOVE_CONFIRMATION_US old has succeeded, and there are ten successes for each failure. A handshake
 * is a success only at a port that isn't expected to answer. */
bool move_is_confirmed(const struct port_history *history, uint64_t since_us, uint64_t now_us);

/* The nodes remember a move for this long after its last renewal. */
#define MOVE_MEMORY_MINUTES 10

enum move_state {
    MOVE_NONE,
    MOVE_WAITING,   /* This node is the holder, and its clients fail. */
    MOVE_REQUESTED, /* This node is unfit, so that the leader moves the address. */
    MOVE_WITHDRAWN, /* The request has just ended, and the leader may still act on it. */

    /* In these states, no node requests a move, and the former holder stays unfit. */
    MOVE_UNCONFIRMED, /* It isn't known yet whether the next holder serves the clients. */
    MOVE_DONE,
    MOVE_IN_VAIN, /* The clients have failed at the next holder, too. */
};

/* What a node knows about the move of one address. A zeroed struct is in MOVE_NONE. */
struct move {
    enum move_state state;
    uint64_t former_id; /* After a move: the member that the address has left. */
    uint64_t until_us;  /* The end of the state, or of its wait. Unused in MOVE_REQUESTED. */
};

struct move_facts {
    uint64_t own_id;
    uint64_t holder_id; /* By the store. 0: there is no holder. */
    bool clients_fail;  /* This node has the address, and clients of a port fail on all backends. */
    uint64_t failed_us; /* When the last of their failed connections began. */
    bool
        is_confirmed; /* By move_is_confirmed(), for the port whose clients have caused the move. */
    /* No backend of such a port passes its probes. reach.h then finds out whether another node would
     * do better. */
    bool probes_fail;
    bool can_move;       /* A standby could go on with all flows of the address and its group. */
    bool has_preference; /* traffic.prefer may bring the address back without an order. */
    uint64_t now_us;
};

struct move move_advance(struct move move, const struct move_facts *facts);

static inline bool move_has_happened(struct move move)
{
    return move.state >= MOVE_UNCONFIRMED;
}

/* What the nodes tell each other about a move. So the next holder requests no further move, and a
 * restart of one daemon loses nothing. */
struct move_report {
    uint64_t former_id;
    uint16_t minutes; /* For how long the report stays valid. 0: there is nothing to report. */
    bool is_in_vain;
    bool is_unconfirmed;
};

struct move_report move_make_report(struct move move, uint64_t now_us);

/* Returns MOVE with what another node has said in REPORT. HOLDER_ID is as in struct move_facts. */
struct move move_hear_report(struct move move, struct move_report report, uint64_t holder_id,
                             uint64_t now_us);

#endif
