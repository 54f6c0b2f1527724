/* client_model.h - simulates the clients of one port and the kernel's sampling of them, and feeds
 * the outcomes to the real judge, with the delays that they have in lbtrafficd. It also feeds it the
 * traces of all connections, which show a port or a backend that accepts nobody.
 *
 * A situation has three stages: before a change, during it, and after it.
 *
 * With reactions, reaction_rules.h diverts backends. Each connection is then compared with what it
 * would have met without them. */
#ifndef LBSTATE_TEST_CLIENT_MODEL_H
#define LBSTATE_TEST_CLIENT_MODEL_H

#include "traffic/model/judge/judge.h"

#define CROWDS_MAX 3

/* As a crowd's size: each connection comes from a new address. */
#define ENDLESS 1000000

/* As a wait: longer than the node follows a connection. */
#define FOREVER 1000

enum stage { BEFORE = 1, DURING = 2, AFTER = 4 };

/* Similar clients. By default they are routed, and connect at random times in all stages. */
struct crowd {
    unsigned n;
    double per_s;    /* The connections of all together. */
    unsigned stages; /* The stages in which they connect; 0 for all. */
    bool is_steady;  /* They connect in turn, at equal intervals. */
    bool is_on_link;
    bool is_forged; /* They have no TCP stack, and so repeat nothing. */
    bool gets_large_replies;
};

/* What happens to some connections instead of a quick answer. A filter that is 0 selects all. */
struct effect {
    /* OUTCOME_OPEN: nothing. A failed handshake becomes OUTCOME_PASSED_ON with direct return, and
     * any failure becomes OUTCOME_NO_DATAGRAM with UDP. Only large replies can be lost as such. */
    enum outcome_kind kind;
    double wait_s;      /* When the answer comes or the client leaves; 0 for the usual time. */
    bool is_at_node;    /* The node's firewall drops the SYN, so no backend gets it. */
    bool is_refusal;    /* The backend answers with a reset, or for UDP with an ICMP error. */
    unsigned crowd;     /* From 1. */
    unsigned n_clients; /* The first so many of a crowd. */
    uint32_t backends;  /* A bit for each. */
    unsigned percent;
    double over_per_s; /* Only the connections beyond this rate. */
};

/* What the node knows when the change begins. */
enum memory {
    KEEPS_ALL,
    HAS_SUMMARY, /* It is a new holder, and has only the summary of the former one. */
    HAS_NOTHING,
};

/* The members that are 0 have the defaults in parentheses. */
struct situation {
    struct crowd crowds[CROWDS_MAX];
    unsigned n_backends; /* (3) */
    bool is_floating;    /* The outcomes name no backend. */
    bool is_sticky;      /* A client always gets the same backend. */
    bool is_unchecked;   /* No health check finds a failing backend, so TCP's traces name each. */
    bool is_unwatched;   /* The rules take no sample. */
    bool sees_clients;   /* The backends see the clients' addresses. */
    bool is_udp;
    bool is_direct;
    bool is_server_first;
    bool loses_probes; /* During the change, the backends are silent for their probes by turns. */
    bool rolls;        /* Each repetition of the change hits the next backends. */
    bool reacts;
    struct effect usual; /* In all stages. */
    struct effect change;
    struct effect second_change;
    enum memory memory;
    unsigned restart_s; /* lbtrafficd restarts so long after the change; 0 for never. */
    unsigned before_s;  /* (60) */
    unsigned pause_s;   /* Nobody connects for so long before the change. */
    unsigned during_s;  /* (60) */
    unsigned after_s;   /* (45) */
    unsigned n_repeats; /* How often the last two stages come again. */
};

/* What the node concludes, once a second. */
struct look {
    enum stage stage;
    unsigned stage_s;       /* Since the stage began. */
    struct verdict verdict; /* The worse one of the two phases. */
    struct verdict traced;  /* From the streaks: on the port, or else on a backend. */

    /* The failures to expect among this second's connections, with reactions and without them. */
    double n_failures;
    double n_plain_failures;
};

/* Returns about how many of SITUATION's connections are sampled. */
unsigned client_model_estimate_samples(const struct situation *situation);

/* Simulates SITUATION, and calls ON_LOOK for each of its seconds. The same SEED gives the same. */
void client_model_run(const struct situation *situation, unsigned seed,
                      void (*on_look)(void *data, const struct look *look), void *data);

/* Returns the bit of the backend that VERDICT blames, or 0. */
uint32_t client_model_get_blamed(const struct verdict *verdict);

#endif
