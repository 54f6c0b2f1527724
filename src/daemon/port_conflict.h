/* port_conflict.h - finds the cluster port in the configuration of nginx and HAProxy.
 *
 * While lbstated has the port, `nginx -t` and a reload both report success, and no socket shows the
 * conflict. At the next boot, the program that starts first gets the port. */
#ifndef LBSTATE_DAEMON_PORT_CONFLICT_H
#define LBSTATE_DAEMON_PORT_CONFLICT_H

#include "rules/traffic/member_faults.h"
#include "tunnel/address.h"

/* Writes "FILE:LINE" of the first listener that conflicts with one of the addresses OWN, or "". ROOT is
 * put before each path. Reads the first MiB of the usual files, follows no includes, and passes over what
 * it can't read. Blocks; any thread. */
void port_conflict_find(const char *root, const struct address_list *own,
                        char ret_place[MEMBER_FAULT_SIZE]);

#endif
