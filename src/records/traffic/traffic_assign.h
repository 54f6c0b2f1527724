/* traffic_assign.h - the write that brings the holders of some addresses in line with the leases.
 *
 * It reads the records itself, so it is right whatever was written since it was submitted. Tied
 * addresses (rules/keys/ties.h) move together, also those of other pages. It also
 * deletes the holders and health of records that are gone or no longer served. */
#ifndef LBSTATE_RECORDS_TRAFFIC_ASSIGN_H
#define LBSTATE_RECORDS_TRAFFIC_ASSIGN_H

#include "records/traffic/traffic_summary.h"
#include "rules/traffic/assignment.h"

/* Addresses of one page of a sweep. The engine writes them in a few milliseconds. */
#define TRAFFIC_PAGE_ADDRESSES 512

/* The last address that a sweep has seen. Zeroed: it is before the first. */
struct traffic_cursor {
    int64_t network_id;
    char address[IP_TEXT_SIZE];
};

/* An address has left its holder, or the holder has become stranded. */
struct traffic_move {
    struct traffic_move *next;
    struct held_address place;
    struct ip ip;
    int64_t from_id;
    const char *from;
    const char *to;      /* "": no member has taken it. */
    const char *misread; /* The key or field for which FROM is too old; NULL: none. */
    bool is_tied;        /* The address has the holder of another, or prefers members. */
};

/* An administrator's order to move an address with its group (rules/traffic/move_order.h). */
struct traffic_order {
    struct ip address;
    const char *taker; /* The name of a member. NULL: any but the holder. */

    /* Outputs, valid as long as the request. */
    const char *from; /* "": the address had no holder. */
    const char *to;
    size_t n_moved;
};

struct store_assign_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    int64_t own_id;
    int64_t now_s;
    /* Their ids, standings and leases. A member that isn't here keeps its addresses. */
    const struct assignment_member *standings;
    size_t n_standings;
    struct changes created;              /* The addresses of these records are assigned. */
    const struct traffic_cursor *cursor; /* So are those of the page after it. NULL: no page. */
    bool rebalances;
    const struct traffic_members *known; /* MEMBERS of the previous request. */
    bool recounts;                       /* The counts of KNOWN are outdated. */
    /* TIES of an earlier request. They are read anew for the first page, and if a record of CREATED has
     * other keys, unless that is a new group of one. */
    const struct ties *known_ties;
    /* May be NULL. With an order, RECOUNTS is true. */
    struct traffic_order *order;

    /* Outputs. */
    struct traffic_members members;
    struct traffic_cursor next;
    bool is_last_page;
    struct traffic_move *moves; /* A list in base.arena. */
    struct ties ties;           /* In base.arena if HAS_READ_TIES. */
    bool has_read_ties;
    bool needs_sweep; /* Further addresses may have to move. */
};

/* For store_request.run. Errors are those of the store, and of move_order_decide(). */
MUST_CHECK int store_traffic_assign(struct store_request *request, struct store_tx *tx,
                                    struct error *error);

/* True: this node's replica has a holder or health. The loop waits for the read. */
bool store_traffic_has_records(struct store *store);

#endif
