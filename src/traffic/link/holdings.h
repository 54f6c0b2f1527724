/* holdings.h - the addresses for which this node answers: their interfaces, claims and multicast
 * groups. The module has no clock. */
#ifndef LBSTATE_TRAFFIC_HOLDINGS_H
#define LBSTATE_TRAFFIC_HOLDINGS_H

#include "traffic/link/claims.h"
#include "traffic/link/multicast.h"
#include "traffic/link/segments.h"

struct holdings {
    struct outlet outlet;
    struct segments *segments; /* Borrowed. */
    bool is_anonymous; /* The node doesn't know its member id, so its claims get a low priority. */
    /* Called when an address can't join its multicast group. All callbacks get outlet.data. */
    void (*on_unjoined)(void *data, const struct error *error);
    /* Called just before ADDRESS is announced. */
    void (*on_announcing)(void *data, const struct ip *address);
    /* Called when holdings_is_unverified() changes for ADDRESS. May be NULL. */
    void (*on_verification_changed)(void *data, const struct ip *address, bool is_unverified);

    /* Private. */
    struct hash_table held;  /* By address. */
    struct claims claims[2]; /* For IPv4 and IPv6. */
    struct multicast multicast;
    struct mac stranger; /* The last unknown machine that has announced a held address. */
    uint64_t now_us;     /* The time that the current holdings_hear() or holdings_run() got. */
};

/* What is known of a machine that has sent a frame. */
enum sender {
    SENDER_UNKNOWN,
    SENDER_FOREIGN, /* The machine has the frame's address, and is no lbtrafficd. */
    SENDER_DAEMON,
    SENDER_PRIVATE, /* A daemon that has sent a private frame. */
    SENDER_REACHED, /* A daemon that also answers this node's hellos. */
};

/* Initializes HOLDINGS. The caller has set the public members, and zeroed the others. */
void holdings_init(struct holdings *holdings);
void holdings_close(struct holdings *holdings);

void holdings_add(struct holdings *holdings, const struct interfaces *interfaces,
                  const struct ip *address, const char *parent, struct claim_terms terms,
                  uint64_t now_us);
void holdings_remove(struct holdings *holdings, const struct ip *address);

/* True: ADDRESS is held, and has a working interface. */
bool holdings_answer_for(const struct holdings *holdings, const struct ip *address);

/* True: ADDRESS isn't held, has no working interface, or its claim is unverified. */
bool holdings_is_unverified(const struct holdings *holdings, const struct ip *address);

/* Finds the interface of each address again. Call it after the interfaces have changed. */
void holdings_locate(struct holdings *holdings, const struct interfaces *interfaces,
                     uint64_t now_us);

/* Handles a frame from another machine: answers it, or defends the address. False: the node has
 * yielded the frame's address, and no longer holds it. */
bool holdings_hear(struct holdings *holdings, const struct received_frame *received,
                   enum sender sender, uint64_t now_us);

/* Each calls the function of the same name in claims.h, for ADDRESS or else for both families. */
void holdings_repeat(struct holdings *holdings, const struct ip *address, uint64_t now_us);
void holdings_compare(struct holdings *holdings);
void holdings_refresh(struct holdings *holdings);
void holdings_confirm(struct holdings *holdings, uint64_t until_us, uint64_t now_us);
void holdings_verify_again(struct holdings *holdings, uint64_t now_us);
void holdings_run(struct holdings *holdings, uint64_t now_us);
uint64_t holdings_due_us(const struct holdings *holdings);

#endif
