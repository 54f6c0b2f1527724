/* boot_check.h - the warnings of a node whose firewall may not load at the next boot. An administrator
 * who saves `nft list ruleset` also saves lbstate's chains of the hook ingress. Each of them names an
 * interface, and nft loads nothing of a file if it misses one. Docker sets no filter if it finds
 * forwarding on, as after an upgrade from release 0.4.0. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_BOOT_CHECK_H
#define LBSTATE_TRAFFIC_BOOT_CHECK_H

#include "traffic/core/findings.h"

#include <sys/stat.h>
#include <uv.h>

/* Private. */
struct boot_check {
    struct findings *findings; /* NULL: it doesn't run. */
    uv_timer_t timer;          /* Isn't active while the work runs. */
    uv_work_t work;

    /* The thread owns these while the work runs. */
    struct stat judged; /* Of the file. Zeroed: there is none. */
    bool names_interfaces;
    bool preempts_docker;
};

/* Looks at the files every two seconds, in libuv's thread pool. A file that is missing or
 * unreadable causes no warning. FINDINGS are the host's, and borrowed. */
void boot_check_start(struct boot_check *check, uv_loop_t *loop, struct findings *findings);

/* CHECK may be zeroed. It must live until the loop has ended. */
void boot_check_stop(struct boot_check *check);

#endif
