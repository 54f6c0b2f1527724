/* clients.h - TCP connections to port 80 of the load balancers on a link: both ends, and the packets
 * between them. Each end sends to the node that its neighbour cache names. */
#ifndef LBSTATE_TEST_FAILOVER_CLIENTS_H
#define LBSTATE_TEST_FAILOVER_CLIENTS_H

#include "test/simulation/failover/wire.h"

#define CLIENTS_PORT 80

enum side { SIDE_CLIENT, SIDE_BACKEND, N_SIDES };

enum segment {
    SEGMENT_SYN,
    SEGMENT_SYN_ACK,
    SEGMENT_ACK,
    SEGMENT_DATA,
    SEGMENT_FIN,
    SEGMENT_RESET,
    SEGMENT_STRAY, /* The SYN-ACK of traffic/dataplane/flows/resets.h. */
    /* A closed end's answer to that. Its sequence number is wrong, so it ends only a loose flow. */
    SEGMENT_STRAY_RESET,
};

enum end_state { END_CLOSED, END_OPENING, END_OPEN, END_CLOSING };

struct end {
    const struct host *host;
    enum end_state state;
    bool talks;
    uint64_t due_ms;  /* When it sends next, or NEVER. */
    unsigned n_tries; /* Of the segment that has no answer yet. */
};

struct connection {
    struct queue link; /* In clients_watched. */
    uint16_t port;     /* Of the client, and after the translation. No other connection has it. */
    const struct address *address;
    struct end ends[N_SIDES];
    const struct node *source; /* The backend sees this node's address. NULL: the listen address. */
    uint64_t began_ms;         /* When the client has sent its first SYN. */
    uint64_t opened_ms;        /* When the client has got the SYN-ACK. 0: not yet. */
    uint64_t closes_ms;
    enum side closer;
    bool is_accepted;     /* The backend has seen the end of the handshake. */
    bool is_ending;       /* An end has sent a FIN, or got a reset. */
    bool was_unreachable; /* The link has lost a packet that may have told an end of a close. */
    bool lacks_syn_ack;   /* The link has lost one on its way to the client. */
    bool is_abandoned;    /* Its ends are silent, and no rule applies to it. */

    /* For survival.h. Each mask has a bit for each node. */
    uint64_t intact_ms;  /* When the node that answers last had its flow. */
    unsigned copied_by;  /* The daemon has had the time and the contact to copy its flow. */
    unsigned dropped_by; /* It had a copy, until another node answered without the flow. */
    unsigned known_by;  /* The kernel has had its flow while the daemon ran, and that still runs. */
    unsigned served_by; /* The same, while the node answered for the address or passed a packet. */
    bool was_sent;      /* An answer about flows has had it, even if that was lost. */
    const char *loss_limit;    /* A limit of the manual by which it may be lost, or NULL. */
    const char *hanging_limit; /* One by which an end or a flow may stay, or NULL. */
};

/* The connections that have an end, and aren't abandoned. */
extern struct queue clients_watched;

/* Also chooses the keys traffic.source and traffic.keep_connections of each address. */
void clients_reset(void);

/* The source of chance for all that concerns connections. See random_below(). */
unsigned clients_random_below(unsigned n);

/* Returns when an end or a packet is due, or NEVER. */
uint64_t clients_due_ms(void);
void clients_run(void);

/* Makes clients of ADDRESS talk, come and go within milliseconds. Call it at each step of a move. */
void clients_hurry(const struct address *address);

struct connection *clients_find(uint16_t port);

void clients_abandon(struct connection *connection);

/* Abandons each connection to ADDRESS, whose record is deleted. */
void clients_abandon_all(const struct address *address);

/* NODE sends SEGMENT to the end at SIDE. SOURCE is as in struct connection. */
void clients_deliver(const struct node *node, struct connection *connection, enum side side,
                     enum segment segment, const struct node *source);

#endif
