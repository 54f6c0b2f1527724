/* transfer_history.h - when the outcomes of one port's connections (transfer_progress.h) are a fault.
 *
 * No outcome is wrong in itself: a server of syslog never answers, and a scanner deserves no answer. A fault
 * is a change: clients that were served keep coming and fail, more often in a row than this port has seen
 * while it worked. Connections that work mustn't hide those that don't, so that is judged for each group
 * of enum transfer_group_id, and for each backend. Only the loss of large replies needs no served clients
 * before it, because nobody intends it, and a new holder may have a small MTU from the start.
 *
 * No I/O. Times are of clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_TRANSFER_HISTORY_H
#define LBSTATE_TRAFFIC_TRANSFER_HISTORY_H

#include "rules/ip.h"
#include "traffic/clients/transfer_progress.h"

#define TRANSFER_CLIENTS_MAX  16
#define TRANSFER_BACKENDS_MAX 32

/* A fault takes so many served connections before it, and at least so many failed ones in a row, whose
 * beginnings span so much time. */
#define TRANSFER_SERVED_MIN   8
#define TRANSFER_FAILURES_MIN 5
#define TRANSFER_SPAN_US      UINT64_C(4000000)

/* Requests may be slow. Waits that no client gives up are a fault only with so many clients or connections,
 * and once the first has lasted longer than a usual long poll. */
#define TRANSFER_MANY_CLIENTS  4
#define TRANSFER_MANY_FAILURES 20
#define TRANSFER_LONG_WAIT_US  UINT64_C(35000000)

/* A port's only client may be a proxy, and the service may reject one of its users. Connections that end at
 * once are then a fault only if there are TRANSFER_MANY_FAILURES over so much time. */
#define TRANSFER_LONG_SPAN_US UINT64_C(60000000)

/* So long after the last failure, nothing speaks against a group any more. */
#define TRANSFER_FAILURE_MEMORY_US UINT64_C(30000000)

/* So long after the last served connection, a port is no longer expected to serve. */
#define TRANSFER_HISTORY_US UINT64_C(3600000000)

struct transfer_result {
    enum transfer_outcome outcome; /* Not TRANSFER_OPEN. */
    bool is_late;                  /* It has been reported as waiting or silent before. */
    bool is_server_first;
    bool has_large_reply;
    bool has_live_client;
    bool is_routed;
    struct ip client;
    struct ip backend; /* Family 0: it is unknown, or the address floats. */
    uint64_t begun_us;
};

enum transfer_state {
    TRANSFERS_WORK,    /* The last connection was served, or none comes. */
    TRANSFERS_FAILING, /* Connections have failed since. */
    TRANSFERS_SUSPECT, /* That has lasted, but a healthy service may cause such failures. */
    TRANSFERS_FAULTY,  /* It is a fault. */
};

/* The failures in a row. Private. */
struct transfer_failures {
    enum transfer_state state;
    enum transfer_outcome outcome; /* The most frequent one. It stays during a fault. */
    uint16_t counts[TRANSFER_OUTCOMES];
    unsigned n;
    unsigned n_given_up; /* Of those that count as TRANSFER_WAITING. */
    unsigned n_clients;
    unsigned weight; /* Of CLIENTS. */
    struct ip clients[TRANSFER_MANY_CLIENTS];
    uint64_t first_us; /* When the first and the last of them began, */
    uint64_t last_us;
    uint64_t noted_us; /* and when one was last added. */
};

/* The order is that in which faults are reported. */
enum transfer_group_id {
    GROUP_ALL,
    GROUP_ROUTED,
    GROUP_LARGE_REPLIES,
    GROUP_LARGE_ROUTED_REPLIES,
    TRANSFER_GROUPS
};

/* Private. */
struct transfer_group {
    struct ip backend;
    unsigned n_served; /* These two are of the recent times without a fault. */
    unsigned n_failed;
    uint64_t served_us;         /* When the newest served connection began. */
    uint64_t expected_until_us; /* An hour after that, through any node. */
    uint64_t repaired_us;       /* Connections that began earlier say nothing about the present. */
    uint64_t waits_until_us;    /* Until then it is usual that connections wait or are silent. */
    struct transfer_failures failures;
};

struct served_address {
    struct ip address;
    bool is_routed;
    uint64_t new_until_us;    /* A minute after its first served connection. */
    uint64_t recent_until_us; /* An hour after its last one. */
};

/* A zeroed one has seen nothing. Private. */
struct transfer_history {
    struct served_address clients[TRANSFER_CLIENTS_MAX]; /* The newest comes first. */
    unsigned n_clients;
    bool is_server_first;
    struct transfer_group groups[TRANSFER_GROUPS];
    struct transfer_group *backends;
    unsigned n_backends;
};

struct transfer_fault {
    enum transfer_outcome outcome;
    struct ip client;  /* One that fails. */
    struct ip backend; /* Family 0: the fault isn't that of one backend. */
    bool is_routed;    /* Only routed clients fail. */
    bool is_certain;   /* False: the service may be healthy. */
};

/* What another node needs to judge a port whose connections all fail there. */
struct transfer_summary {
    uint64_t expected_until_us; /* These four are of GROUP_ALL. */
    uint64_t waits_until_us;
    unsigned n_served;
    unsigned n_failed;
    bool is_server_first;
    struct served_address clients[TRANSFER_CLIENTS_MAX];
    unsigned n_clients;
};

void transfer_history_close(struct transfer_history *history);

/* Results may come in another order than their connections have begun. */
void transfer_history_add(struct transfer_history *history, const struct transfer_result *result,
                          uint64_t now_us);

/* Ends all faults, and disregards the connections that have begun so far. */
void transfer_history_forgive(struct transfer_history *history, uint64_t now_us);

/* A certain fault comes first. False: there is none. */
bool transfer_history_find_fault(const struct transfer_history *history, uint64_t now_us,
                                 struct transfer_fault *ret_fault);

/* Returns the time since the newest served connection began. Without one, since the last failure. */
uint64_t transfer_history_get_age_us(const struct transfer_history *history, uint64_t now_us);

/* These two concern the last TRANSFER_CLIENTS_MAX clients, if they were served within an hour. */
bool transfer_history_knows_client(const struct transfer_history *history, const struct ip *client,
                                   uint64_t now_us);
unsigned transfer_history_count_clients(const struct transfer_history *history, bool only_routed,
                                        uint64_t now_us);

struct transfer_summary transfer_history_summarize(const struct transfer_history *history);

/* Takes the SUMMARY of another node or process. It ends no failure. False: HISTORY knows better. */
bool transfer_history_adopt(struct transfer_history *history,
                            const struct transfer_summary *summary);

#endif
