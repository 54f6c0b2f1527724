/* rpc_body.h - the questions to lbtrafficd, and its answers (doc/development/traffic-protocol.md).
 *
 * An answer is one JSON object: the question's "id", and the members of struct rpc_refusal or of the
 * question's own answer. lbtrafficd writes long lists item by item, and ends them at a size in bytes. */
#ifndef LBSTATE_ENTITY_RPC_BODY_H
#define LBSTATE_ENTITY_RPC_BODY_H

#include "mapper/entity.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

//generate-database:mapper target rpc_body.mapper
//
//generate-database:mapper json -e rpc_question id *
//generate-database:mapper json -e rpc_refusal *
//generate-database:mapper json -e rpc_totals *
//generate-database:mapper json -e rpc_backend *
//generate-database:mapper json -e rpc_check_settings *
//generate-database:mapper json -e rpc_target *
//generate-database:mapper json -e rpc_backends *
//generate-database:mapper json -e rpc_step *
//generate-database:mapper json -e rpc_check_state *
//generate-database:mapper json -e rpc_check *
//generate-database:mapper json -e rpc_connections *
//generate-database:mapper json -e rpc_listing *

struct rpc_question {
    int64_t id;
    const char *name;    //db: json=question
    const char *address; //db: omitempty=yes
    /* RPC_CONNECTIONS, where "" stands for all, and RPC_LISTING. */
    const char *project; //db: omitempty=yes

    /* RPC_FLOWS. */
    struct opt_i64 cursor; //db: omitempty=yes
    const char *copies;    //db: omitempty=yes

    /* RPC_LISTING and RPC_ENDING. */
    const char *network; //db: omitempty=yes
    const char *client;  //db: omitempty=yes
    const char *backend; //db: omitempty=yes
    int64_t limit;       //db: omitempty=yes
    int64_t wait_ms;     //db: omitempty=yes
};

/* Why a member gives no answer. lbstated and lbctl make one, too, if they get none. */
struct rpc_refusal {
    /* "": the member has answered. */
    const char *cause;  //db: json=unanswered
                        /* One of base/traffic_rpc.h. */
    const char *code;   //db: omitempty=yes
    const char *remedy; //db: omitempty=yes
};

/* -- RPC_BACKENDS ---------------------------------------------------------- */

struct rpc_totals {
    /* Only behind BGP: the rank of the node's offer, why it has none, and the record's revision. */
    const char *offer;           //db: omitempty=yes
    struct opt_str offer_reason; //db: omitempty=yes
    struct opt_i64 revision;     //db: omitempty=yes
    int64_t connections;
    int64_t refused;
    int64_t second_tries;
};

/* A value of the object "backends", whose keys are the names. */
struct rpc_backend {
    const char *health; /* A word of backend_health_word(). */
    bool diverted;      //db: omitempty=yes
    int64_t open_connections;
    int64_t total_connections;
};

/* The effective settings of a checked port. */
struct rpc_check_settings {
    const char *protocol;
    const char *listen_port;
    const char *type;
    int64_t port;
    int64_t interval_ms;
    int64_t timeout_ms;
    int64_t failure_count;
    int64_t success_count;
    bool role;
    bool second_try;
    int64_t probe_timeout_ms;
    int64_t connect_timeout_ms;
    int64_t offline_within_ms;
    int64_t replaced_within_ms;
};

struct rpc_target {
    const char *protocol;
    int64_t listen_port;
    const char *backend;
    int64_t target_port;
    int64_t share_percent; /* Of the port's new connections. */
    bool is_checked;       //db: json=no
    int64_t second_tries;  //db: if=is_checked
    int64_t failed_checks; //db: if=is_checked
    bool is_probed;        //db: json=no
    /* "passed", "failed" or "other role". */
    const char *last_probe; //db: if=is_probed
    /* From the start of that probe to the arrival of the question. */
    int64_t last_probe_age_ms; //db: if=is_probed
};

/* The answer without the object "backends". */
struct rpc_backends {
    struct rpc_totals totals; //db: embed=yes
    struct rpc_check_settings *checks;
    size_t n_checks;
    struct rpc_target *targets;
    size_t n_targets;
    const char *targets_unknown; /* Why TARGETS is missing, or "". */
};

/* -- RPC_CHECK and RPC_VISIT ----------------------------------------------- */

struct rpc_step {
    const char *name; //db: json=step
    const char *code; /* One of base/traffic_rpc.h. */
    const char *port; /* Such as "tcp/80" if CODE is RPC_STEP_TRIED_PORT. */
    const char *subject;
    const char *result; /* "ok", "warning", "failed" or "unknown". */
    const char *detail;
    const char *remedy;
};

struct rpc_check_state {
    /* RPC_CHECK: the record's revision, and whether the node served it at the start. */
    bool is_check;    //db: json=no
    int64_t revision; //db: if=is_check
    bool ready;       //db: if=is_check
    bool staged;      //db: if=is_check
    /* A notify program routes the VIP, so only a visit shows that clients arrive. */
    bool by_notify; //db: if=is_check

    /* RPC_VISIT: a test connection was answered. Both behind BGP: the node offers the VIP. */
    struct opt_bool reached; //db: omitempty=yes
    /* RPC_VISIT: the node is a stand-in, so lbctl asks it if the holder isn't ready. */
    struct opt_bool stands_in; //db: omitempty=yes
    /* RPC_VISIT: the holder says on the link that clients of one of its VIPs fail. Unset: the node
     * doesn't hear its verdict. */
    struct opt_bool holder_fails; //db: omitempty=yes

    /* Always true, or the lbctl of 0.5.0 would itself turn failed steps into warnings. */
    bool judges_excuses;
    /* The node's self-test fails, so lbctl doesn't turn failed steps into warnings. */
    bool self_test_fails;
};

struct rpc_check {
    struct rpc_check_state state; //db: embed=yes
    /* Behind BGP, as in struct lease_offer_route. "": it has a session over the VIP's family. */
    const char *sessions;
    /* The ports at which the node has served real clients, as in the answer to RPC_SERVED. */
    const char **served;
    size_t n_served;
    bool has_steps;         //db: json=no
    struct rpc_step *steps; //db: if=has_steps
    size_t n_steps;
};

/* -- RPC_CONNECTIONS ------------------------------------------------------- */

/* One page, without "connections" and "diverted" (src/traffic/output/host_counts.h). */
struct rpc_connections {
    int64_t revision; /* Of the node's records. */
    int64_t read_ms;  /* When the counters were read, on its monotonic clock. */
    const char *next; /* The first listen address of the next page; "": there is none. */
};

/* -- RPC_LISTING ----------------------------------------------------------- */

/* The answer without the array "connections" (rules/traffic/connection_row.h). */
struct rpc_listing {
    /* False: the node doesn't draw the address' clients, whatever flows it still has. */
    struct opt_bool serves; //db: omitempty=yes
    bool has_rows;          //db: json=no
                            /* All connections that match the filters, also beyond the limit. */
    int64_t translated;     //db: if=has_rows
    int64_t direct;         //db: if=has_rows
    /* A filter that doesn't fit the record, and why. */
    const char *refused; //db: omitempty=yes
    const char *reason;  //db: omitempty=yes
};

#endif
