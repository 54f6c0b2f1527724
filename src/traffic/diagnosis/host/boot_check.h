/* boot_check.h - warns if the node's firewall may not load at the next boot. Runs on the loop.
 *
 * One cause is a saved `nft list ruleset` with lbstate's ingress chains: each names an interface,
 * and nft rejects the whole file if one is missing. The other is a sysctl.d file left by an upgrade
 * from 0.4.0: it switches forwarding on, and Docker then sets no forward filter. */
#ifndef LBSTATE_TRAFFIC_BOOT_CHECK_H
#define LBSTATE_TRAFFIC_BOOT_CHECK_H

#include "traffic/model/findings/findings.h"

#include <uv.h>

#define SAVED_FIREWALL_PATTERNS_MAX 32 /* Further lines with `include` are ignored. */
#define SAVED_FIREWALL_PATH_SIZE    256

/* The rules that nftables.service loads at boot. */
struct saved_firewall {
    /* The unit's file, and then the absolute paths that it includes. These may have wildcards. */
    char patterns[SAVED_FIREWALL_PATTERNS_MAX][SAVED_FIREWALL_PATH_SIZE];
    size_t n_patterns;
    char culprit[SAVED_FIREWALL_PATH_SIZE]; /* A file with lbstate's ingress chains, or "". */
};

/* All members are private. */
struct boot_check {
    struct findings *findings; /* NULL unless started. */
    uv_timer_t timer;          /* Stopped while WORK runs. */
    uv_work_t work;

    /* The pool's thread owns the members below while WORK runs. */
    struct saved_firewall saved;
    uint64_t stamp; /* Of the files, from just before SAVED was read. */
    bool preempts_docker;
};

/* Reads the same files as contrib/systemd/nftables/lbstate.conf. A missing or unreadable file counts
 * as empty. Blocks, on any thread. */
void boot_check_read_firewall(struct saved_firewall *ret_saved);

/* Checks the saved firewall and 50-lbstate-routing.conf every two seconds, in the thread pool.
 * FINDINGS are the node's own, and are borrowed. */
void boot_check_start(struct boot_check *check, uv_loop_t *loop, struct findings *findings);

/* CHECK may be zeroed, and must live until the loop has ended. */
void boot_check_stop(struct boot_check *check);

#endif
