/* port_reuse.h - the key that says whether a busy record reuses the source ports of closed
 * connections early (doc/reference/source-ports.md). */
#ifndef LBSTATE_RULES_PORT_REUSE_H
#define LBSTATE_RULES_PORT_REUSE_H

#define PORT_REUSE_KEY "traffic.port_reuse"

#endif
