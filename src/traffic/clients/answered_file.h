/* answered_file.h - keeps the ports of answered_ports.h in a file over a restart, for a node that
 * has no other node to ask. The file also has the ports' reported faults, which no other node knows.
 * It is in $RUNTIME_DIRECTORY, which systemd sets and each boot empties. Without that variable
 * nothing is saved. Errors are logged. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_ANSWERED_FILE_H
#define LBSTATE_TRAFFIC_ANSWERED_FILE_H

#include "traffic/clients/answered_ports.h"

#include <uv.h>

/* All members are private. */
struct answered_file {
    struct answered_ports *ports; /* NULL unless started. */
    const struct catalog *catalog;
    const char *folder;
    uv_timer_t timer;
    bool was_read;
    bool has_failed; /* The last write has failed. */
};

/* PORTS and CATALOG are borrowed. */
void answered_file_start(struct answered_file *file, uv_loop_t *loop, struct answered_ports *ports,
                         const struct catalog *catalog);

/* Reads the file once the catalog is loaded; from then on it is written every ten seconds. Call it
 * before the loop waits. Returns true if a port has just got a fault back. */
bool answered_file_advance(struct answered_file *file);

/* Writes the file a last time. FILE may be zeroed, and must live until the loop has ended. */
void answered_file_stop(struct answered_file *file);

#endif
