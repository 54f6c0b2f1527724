/* transfer_history.h - decides when the outcomes of a port's connections (transfer_progress.h) are
 * a fault.
 *
 * No outcome is wrong in itself: a syslog server never answers, and a scanner deserves no answer. A
 * fault is a change: clients that were served keep coming and fail, more often in a row than they
 * did while the port worked. Each group (enum transfer_group_id) and each backend is judged
 * separately, so that working connections don't hide failing ones. Only the loss of large replies
 * needs no served clients first: nobody intends it, and a new holder may always have had a small
 * MTU. No I/O. Times are from clock_monotonic_us(). */
#ifndef LBSTATE_TRAFFIC_TRANSFER_HISTORY_H
#define LBSTATE_TRAFFIC_TRANSFER_HISTORY_H

#include "rules/ip.h"
#include "traffic/clients/transfer_progress.h"

#define TRANSFER_CLIENTS_MAX  16
#define TRANSFER_BACKENDS_MAX 32

/* A fault needs this many served connections first, and then at least this many failed ones in a
 * row, whose starts span this time. */
#define TRANSFER_SERVED_MIN   8
#define TRANSFER_FAILURES_MIN 5
#define TRANSFER_SPAN_US      UINT64_C(4000000)

/* While no client gives up, a server that doesn't answer may just be slow. That is a fault only if
 * this many clients or connections wait, and the first has waited longer than a usual long poll. */
#define TRANSFER_MANY_CLIENTS  4
#define TRANSFER_MANY_FAILURES 20
#define TRANSFER_LONG_WAIT_US  UINT64_C(35000000)

/* A single client may be a proxy, one of whose users the service rejects. So its closed or reset
 * connections prove a fault only if there are TRANSFER_MANY_FAILURES, over at least this time. */
#define TRANSFER_LONG_SPAN_US UINT64_C(60000000)

/* A group of connections counts as working again this long after its last failure. */
#define TRANSFER_FAILURE_MEMORY_US UINT64_C(30000000)

/* A port is no longer expected to serve this long after its last served connection. */
#define TRANSFER_HISTORY_US UINT64_C(3600000000)

struct transfer_result {
    enum transfer_outcome outcome;
    bool is_late; /* The connection was added before, as waiting or silent; now OUTCOME is final. */
    bool is_server_first;
    bool has_large_reply;
    bool has_live_client;
    bool is_routed;
    struct ip client;
    struct ip backend; /* Its family is 0 if it is unknown, and for a floating address. */
    uint64_t begun_us;
};

enum transfer_state {
    TRANSFERS_WORK,    /* No failure is pending: connections are served, or none come. */
    TRANSFERS_FAILING, /* Connections have failed since the last served one. */
    TRANSFERS_SUSPECT, /* The failures have lasted, but a healthy service may cause them. */
    TRANSFERS_FAULTY,  /* The failures are certainly a fault. */
};

/* A series of consecutive failed connections. All members are private. */
struct transfer_failures {
    enum transfer_state state;
    enum transfer_outcome outcome; /* The most frequent outcome. Fixed once the fault is certain. */
    uint16_t counts[TRANSFER_OUTCOMES];
    unsigned n;
    unsigned n_given_up; /* The TRANSFER_WAITING connections whose clients have left. */
    unsigned n_clients;
    unsigned weight; /* How much CLIENTS count towards a fault; unknown ones count less. */
    struct ip clients[TRANSFER_MANY_CLIENTS];
    uint64_t first_us; /* When the first failed connection began. */
    uint64_t last_us;
    uint64_t noted_us; /* When a failure was last added. */
};

/* The groups of connections that are judged separately, in the order of reporting. */
enum transfer_group_id {
    GROUP_ALL,
    GROUP_ROUTED,
    GROUP_LARGE_REPLIES,
    GROUP_LARGE_ROUTED_REPLIES,
    TRANSFER_GROUPS
};

/* The history of one group of connections, or of one backend. All members are private. */
struct transfer_group {
    struct ip backend;
    unsigned n_served; /* With N_FAILED, gives the share of connections that usually fail. */
    unsigned n_failed;
    uint64_t served_us;         /* When the newest served connection began. */
    uint64_t expected_until_us; /* When the group stops being expected to serve clients. */
    uint64_t repaired_us;    /* When the failures were last reset. Older connections are ignored. */
    uint64_t waits_until_us; /* Until this time, a long wait for an answer isn't a failure. */
    struct transfer_failures failures;
};

struct served_address {
    struct ip address;
    bool is_routed;
    uint64_t new_until_us;    /* When the client stops being new: a minute after first served. */
    uint64_t recent_until_us; /* When the client stops being known: an hour after last served. */
};

/* The history of one port. Starts zeroed. All members are private. */
struct transfer_history {
    struct served_address clients[TRANSFER_CLIENTS_MAX]; /* The served clients, the newest first. */
    unsigned n_clients;
    bool is_server_first;
    struct transfer_group groups[TRANSFER_GROUPS];
    struct transfer_group *backends;
    unsigned n_backends;
};

struct transfer_fault {
    enum transfer_outcome outcome;
    struct ip client;
    struct ip backend; /* Its family is 0 unless only this backend fails. */
    bool is_routed;    /* Only routed clients fail. */
    bool is_certain;   /* If false, the fault is only suspected. */
};

/* The part of a port's history that nodes exchange, so that a new holder knows what is normal. */
struct transfer_summary {
    uint64_t expected_until_us;
    uint64_t waits_until_us;
    unsigned n_served;
    unsigned n_failed;
    bool is_server_first;
    struct served_address clients[TRANSFER_CLIENTS_MAX];
    unsigned n_clients;
};

void transfer_history_close(struct transfer_history *history);

/* Adds one connection's RESULT. Results needn't come in the order in which connections began. */
void transfer_history_add(struct transfer_history *history, const struct transfer_result *result,
                          uint64_t now_us);

/* Ends all faults. Failures of connections that began before NOW_US are ignored from now on. */
void transfer_history_forgive(struct transfer_history *history, uint64_t now_us);

/* Finds the port's fault, a certain one before a suspected one. Returns false if there is none. */
bool transfer_history_find_fault(const struct transfer_history *history, uint64_t now_us,
                                 struct transfer_fault *ret_fault);

/* Returns the time since the port last served a connection; if it never has, since one failed. */
uint64_t transfer_history_get_age_us(const struct transfer_history *history, uint64_t now_us);

/* These find and count served clients: only the last TRANSFER_CLIENTS_MAX, within an hour. */
bool transfer_history_knows_client(const struct transfer_history *history, const struct ip *client,
                                   uint64_t now_us);
unsigned transfer_history_count_clients(const struct transfer_history *history, bool only_routed,
                                        uint64_t now_us);

struct transfer_summary transfer_history_summarize(const struct transfer_history *history);

/* Copies the usual rates and the served clients from SUMMARY, another node's or from before a
 * restart, into HISTORY, whose failures stay. Returns false if SUMMARY isn't newer. */
bool transfer_history_adopt(struct transfer_history *history,
                            const struct transfer_summary *summary);

#endif
