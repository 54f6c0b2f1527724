/* answered_file.h - keeps the ports of clients/answered_ports.h over a restart, for a node that has no other
 * one to ask. The file is in $RUNTIME_DIRECTORY, which systemd sets and each boot empties. Without that variable
 * nothing is kept. Failures are logged. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_ANSWERED_FILE_H
#define LBSTATE_TRAFFIC_ANSWERED_FILE_H

#include "traffic/clients/answered_ports.h"

#include <uv.h>

/* Private. */
struct answered_file {
    struct answered_ports *ports; /* NULL: it doesn't run. */
    const struct catalog *catalog;
    const char *folder;
    uv_timer_t timer;
    bool was_read;
    bool has_failed; /* The last write has. */
};

/* Reads the file once CATALOG is loaded, and then writes it every ten seconds. PORTS and CATALOG are borrowed. */
void answered_file_start(struct answered_file *file, uv_loop_t *loop, struct answered_ports *ports,
                         const struct catalog *catalog);

/* Writes it a last time. FILE may be zeroed. It must live until the loop has ended. */
void answered_file_stop(struct answered_file *file);

#endif
