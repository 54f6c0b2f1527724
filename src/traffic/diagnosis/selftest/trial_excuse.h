/* trial_excuse.h - finds an *excuse*: a reason why real clients may work although trials fail. The
 * self-test and `lbctl lb check` both use it. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_EXCUSE_H
#define LBSTATE_TRAFFIC_TRIAL_EXCUSE_H

#include "traffic/dataplane/samples/served.h"

enum trial_excuse {
    EXCUSE_NONE,      /* Real clients probably fail, too. */
    EXCUSE_SERVED,    /* Real clients are served. */
    EXCUSE_GUARDED,   /* The holder's firewall admits some clients, but not this node. */
    EXCUSE_UNUSED,    /* No client is known to use the port. */
    EXCUSE_OTHER_WAY, /* The trials on the link fail, but one through the router passes. */
};

/* What else is known about a port with failed trials, or an address that doesn't answer ARP. */
struct trial_evidence {
    enum clients clients;
    bool is_guarded;       /* The holder's firewall admits some clients, but no member. */
    bool is_unused;        /* No client is known to use this port of a floating address. */
    bool has_wrong_source; /* Answers come from another address, which is never on purpose. */
    bool has_other_way;
    bool was_singled_out; /* No trial of this node has ever passed, while clients are served. */
    bool hits_clients; /* Other evidence shows that some real clients fail, so no excuse holds. */
};

enum trial_excuse trial_excuse_find(const struct trial_evidence *evidence);

/* Returns the text to append to a finding's cause; "" for EXCUSE_NONE. */
const char *trial_excuse_describe(enum trial_excuse excuse);

/* Returns the operator's next step, or NULL if EXCUSE doesn't change the usual advice. */
const char *trial_excuse_advise(enum trial_excuse excuse);

#endif
