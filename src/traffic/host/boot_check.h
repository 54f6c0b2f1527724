/* boot_check.h - warns if the node's firewall may not load at the next boot. Runs on the loop.
 *
 * One cause is a saved `nft list ruleset` with lbstate's ingress chains: each names an interface,
 * and nft rejects the whole file if one is missing. The other is a sysctl.d file left by an upgrade
 * from 0.4.0: it switches forwarding on, and Docker then sets no forward filter. */
#ifndef LBSTATE_TRAFFIC_BOOT_CHECK_H
#define LBSTATE_TRAFFIC_BOOT_CHECK_H

#include "traffic/core/findings.h"

#include <sys/stat.h>
#include <uv.h>

/* All members are private. */
struct boot_check {
    struct findings *findings; /* NULL unless started. */
    uv_timer_t timer;          /* Stopped while WORK runs. */
    uv_work_t work;

    /* The pool's thread owns the members below while WORK runs. */
    struct stat judged; /* The status of /etc/nftables.conf when it was last read, or zeroed. */
    bool names_interfaces;
    bool preempts_docker;
};

/* Checks /etc/nftables.conf and 50-lbstate-routing.conf every two seconds, in the thread pool. A
 * missing or unreadable file causes no warning. FINDINGS are the node's own, and are borrowed. */
void boot_check_start(struct boot_check *check, uv_loop_t *loop, struct findings *findings);

/* CHECK may be zeroed, and must live until the loop has ended. */
void boot_check_stop(struct boot_check *check);

#endif
