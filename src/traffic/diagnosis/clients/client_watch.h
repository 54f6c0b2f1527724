/* client_watch.h - follows a sample of the real clients' connections, has judge.h judge each port,
 * and sets the findings of the topics `replies` and `transfers`, unless another finding explains
 * the failures. All functions run on the loop.
 *
 * For a node that has no other node to ask after a restart, the watch saves the ports' histories
 * every ten seconds and at its stop. The file is in $RUNTIME_DIRECTORY, which systemd sets and each
 * boot empties. Without that variable nothing is saved. Errors are logged. */
#ifndef LBSTATE_TRAFFIC_CLIENT_WATCH_H
#define LBSTATE_TRAFFIC_CLIENT_WATCH_H

#include "traffic/control/vip/vips.h"
#include "traffic/diagnosis/clients/transfer_watch.h"
#include "traffic/diagnosis/ports/answered_ports.h"

/* Is called once a second for each port and phase that is judged, also with VERDICT_NONE.
 * Returns true if it has just begun to heal the fault. The verdict then gives no finding this time. */
typedef bool client_watch_cb(void *data, const struct vip *vip, const struct answered_port *port,
                             const struct verdict *verdict);

/* All members are private. */
struct client_watch {
    const struct vips *vips; /* NULL unless started. */
    struct answered_ports *ports;
    client_watch_cb *on_verdict;
    void *data;
    struct transfer_watch transfers;
    struct mnl_socket *socket;
    bool has_failed;    /* The last reading has failed. */
    uint64_t now_us;    /* When the present reading began. */
    const char *folder; /* For the file, or NULL. */
    uint64_t saved_us;  /* When the file was last read or written, or 0. */
    bool has_save_failed;
};

/* VIPS and PORTS are borrowed. If the kernel lacks NFLOG, this logs a
 * warning, and only handshakes and UDP are judged. */
void client_watch_start(struct client_watch *watch, uv_loop_t *loop, const struct vips *vips,
                        struct answered_ports *ports, client_watch_cb *on_verdict, void *data);

/* Reads the new outcomes, and judges each port. Call it once a second. */
void client_watch_run(struct client_watch *watch);

/* WATCH may be zeroed, and must live until the loop has ended. */
void client_watch_stop(struct client_watch *watch);

#endif
