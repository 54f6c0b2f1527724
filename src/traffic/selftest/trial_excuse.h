/* trial_excuse.h - whether failed trials mean that real clients fail, too. The self-test and `lbctl lb
 * check` judge alike. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_EXCUSE_H
#define LBSTATE_TRAFFIC_TRIAL_EXCUSE_H

#include "traffic/clients/served.h"

enum trial_excuse {
    EXCUSE_NONE,      /* Clients fail. */
    EXCUSE_SERVED,    /* Real clients are served. */
    EXCUSE_GUARDED,   /* The holder's firewall admits only other clients. */
    EXCUSE_UNUSED,    /* No client is known to use the port. */
    EXCUSE_OTHER_WAY, /* A trial on the way of routed clients was answered. */
};

/* What is known beside the failed trials of one port, or the unanswered requests of ARP. */
struct trial_evidence {
    enum clients clients;
    bool is_guarded;       /* See host_path_shuts_members_out(). */
    bool is_unused;        /* See host_path_is_port_unused(). */
    bool has_wrong_source; /* Of the answers. Nobody closes a port in that way. */
    bool has_other_way;
    bool was_singled_out; /* Earlier clients have shown that this node is no ordinary one. */
    bool hits_clients;    /* Some real clients must be failing, also if others are served. */
};

enum trial_excuse trial_excuse_find(const struct trial_evidence *evidence);

/* Returns the words that follow the cause of a finding; "" for EXCUSE_NONE. */
const char *trial_excuse_describe(enum trial_excuse excuse);

/* Returns the operator's next step. NULL: it is the same as without an excuse. */
const char *trial_excuse_advise(enum trial_excuse excuse);

#endif
