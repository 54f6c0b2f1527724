/* address_alone.h - finds the network for a command line that names a VIP by its address alone.
 * Each verb whose words begin with NETWORK LISTEN_ADDRESS takes that form, and sees both words. */
#ifndef LBSTATE_CTL_ADDRESS_ALONE_H
#define LBSTATE_CTL_ADDRESS_ALONE_H

#include "ctl/args.h"

/* What the completed arguments borrow. It begins zeroed. */
struct address_alone {
    char *network;
    char **words;
};

/* Puts the network before the words of ARGUMENTS if they lack it. That takes a request for each
 * network of the project, and needs no leader. Close ALONE after the last use of ARGUMENTS.
 * LBSTATE_REFUSED: no network has the address, or several do. Errors of lbstate_call(). */
int address_alone_complete(struct ctl *ctl, struct arguments *arguments,
                           struct address_alone *alone, struct lbstate_error *error);

void address_alone_close(struct address_alone *alone);

#endif
