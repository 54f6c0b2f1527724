/* copies.h - carries the NAT flows of an address to its next holder (doc/development/copies.md).
 *
 * Each node publishes its lasting flows (lasting_flows.h), and keeps *copies* of the other
 * nodes' in memory. It inserts the copies into its kernel before it serves their address, and those
 * that come later at once. All functions run on the loop.
 *
 * Each update of a VIP calls the functions that take a VIP. They do nothing unless vips.copies is set. */
#ifndef LBSTATE_TRAFFIC_COPIES_H
#define LBSTATE_TRAFFIC_COPIES_H

#include "base/error.h"
#include "base/json_writer.h"
#include "base/traffic_rpc.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/flow_ending.h"

#include <jansson.h>

struct carried_counts;
struct flow_reader;
struct loader;
struct timeouts;

/* Copies are *late* if they may lack flows that are this old. */
#define COPIES_LATE_MS 5000

/* The rules drop packets that have no flow for this long after the daemon has told them to. */
#define COPIES_PATIENCE_MS 400

/* The same for one address behind BGP (expected_flows.h). The store replaces a dead holder sooner. */
#define COPIES_EXPECTED_MS 30000

/* What becomes of the flows of one address on this node. */
enum copies_state {
    COPIES_STANDBY,   /* The node only keeps the copies of another node's flows. */
    COPIES_TAKING,    /* It inserts the copies, and may wait for the former holder's last flows. */
    COPIES_SERVING,   /* It publishes its flows. */
    COPIES_RELEASING, /* It has given the address up, and reads even the youngest flows. */
    COPIES_RELEASED,  /* Its kernel serves the flows until another node announces the address. */
    COPIES_LEFT,      /* The flows are deleted, but still published for a slow successor. */
};

#define N_COPIES_STATES (COPIES_LEFT + 1)

/* The flows of one address. All members are private. */
struct vip_copies {
    enum copies_state state;
    bool is_followed;
    bool is_published;
    bool has_affinity; /* The address is followed, and the kernel may have entries of it. */
    bool has_published_entries; /* As of the last reading of the affinity table. */
    bool is_adopted;            /* An earlier run has held the address, and its flows are unread. */
    bool was_assigned;          /* The store has named this node while SOURCE had the address. */
    bool is_counted;            /* The address is counted in SOURCE's n_addresses. */
    uint64_t
        probe_us; /* When to probe the flows, after another node has had the address. 0: never. */
    struct peer_copies *source; /* The other member that has the address, or had it last. */
    struct copies_move *move;   /* NULL in COPIES_STANDBY and COPIES_SERVING. */
    uint64_t renewal_us; /* When the rules are next told to expect flows (expected_flows.h). */
};

/* Sets VIPS->copies. Call it before the first controller_settle(). The first four arguments are borrowed.
 * The errors are those of lasting_flows_open(). */
MUST_CHECK int copies_open(struct vips *vips, struct flow_reader *reader, struct loader *loader,
                           const struct timeouts *timeouts, struct copies **ret_copies,
                           struct error *error);

/* Call it after controller_close(), when the loop has ended. COPIES may be NULL. */
void copies_free(struct copies *copies);

/* Call it after each controller_settle(), and at least every FLOW_READER_TICK_MS. True: it has marked a
 * VIP, which needs another controller_settle(). */
bool copies_advance(struct copies *copies);

/* -- For the update of a VIP ------------------------------------------------- */

struct copies_facts {
    const struct catalog_record *record;
    const char *parent; /* Of the record's route, or "". */
    uint64_t successor; /* The machine that has replaced the holder, or 0. */
    bool is_mine;       /* This node is the holder and hasn't yielded the address, or stands in. */
    bool gives_way;     /* The record is staged, and leaves the address to another program. */
    bool attracts;      /* The clients come here already. */
    bool wants_hold;    /* Apart from the copies, the node would translate the packets. */
};

/* The first sets VIP->copies. The second frees it, after copies_forget(). */
void copies_add(struct vip *vip);
void copies_remove(struct vip *vip);

/* Call it in each update of a VIP that has rules. True: the node must not translate its packets
 * yet; VIP is marked when it may. */
bool copies_follow(struct vip *vip, const struct copies_facts *facts);

/* True: the kernel may still lack flows of VIP that this node is about to insert. */
bool copies_are_taking(const struct vip *vip);

/* Call it when VIP has no rules any more. The kernel keeps its flows. */
void copies_forget(struct vip *vip);

/* Call it when another daemon claims VIP on the link. PEER_ID is its liveness_id_of(). */
void copies_note_claim(struct vip *vip, uint64_t peer_id);

/* Call it when another daemon shows by a challenge that it has VIP, too. It may yield without a claim.
 * Also call it when this node yields, with a PEER_ID of 0: the node then waits for no flows. */
void copies_note_rival(struct vip *vip, uint64_t peer_id);

/* Call it when another node may have had this node's addresses for a while. */
void copies_note_doubt(struct vips *vips);

/* Call it when the daemon of the member with ID is heard on INTERFACE. */
void copies_note_member(struct vips *vips, uint64_t id, int interface);

/* -- For the exchange with other members (sync_peers.h) ----------------------- */

/* Returns when the member with ID should be asked next (monotonic), or CLOCK_NEVER_US. */
uint64_t copies_get_due_us(struct copies *copies, uint64_t id);

/* Writes the question that is now sent to the member with ID. */
void copies_ask(struct copies *copies, uint64_t id, char out[RPC_COPIES_QUESTION_SIZE]);

/* Takes the whole ANSWER of the member with ID to its question; NULL if there was none. */
void copies_take_answer(struct copies *copies, uint64_t id, const json_t *answer);

/* Adds the answer to another member's question TEXT to the object that W writes, unless it is
 * malformed or empty. */
void copies_answer(struct copies *copies, const char *text, struct json_writer *w);

/* Returns how many other members this module has ever heard of. */
size_t copies_count_peers(const struct copies *copies);

/* -- For the status ----------------------------------------------------------- */

/* Returns the age of the oldest flow whose copy this node may lack. */
uint64_t copies_get_lag_ms(const struct copies *copies);

const struct carried_counts *copies_get_counts(const struct copies *copies);

/* Writes a lease's members "copies_behind" and "taking" (entity/traffic_body.h), unless they are
 * empty. Writes nothing unless VIPS->copies is set. */
void copies_write_lease(const struct vips *vips, struct json_writer *w);

/* -- For a shutdown ----------------------------------------------------------- */

/* True: each other member can take the flows of VIP, which this node serves. */
bool copies_can_carry(const struct vip *vip);

/* True: some member has lately asked for this node's flows. */
bool copies_are_being_fetched(const struct copies *copies);

/* Publishes all flows, and tells the other members to fetch them. New connections must be paused. */
void copies_leave(struct copies *copies);

/* True: after copies_leave(), each member that copies this node's flows has been sent the last. */
bool copies_have_left(const struct copies *copies);

/* Adds to OUT the flows of VIP that must go once another node has announced it. */
void copies_prepare_end(const struct vip *vip, struct flow_ending *out);

#endif
