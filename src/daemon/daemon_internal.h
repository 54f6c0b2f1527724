/* daemon_internal.h - shared by daemon.c, membership.c, copy_host.c, degraded.c and stop.c. Each calls
 * only later ones. All functions run on the main thread. */
#ifndef LBSTATE_DAEMON_DAEMON_INTERNAL_H
#define LBSTATE_DAEMON_DAEMON_INTERNAL_H

#include "api/api.h"
#include "daemon/bring_up.h"
#include "daemon/notice_checker.h"
#include "daemon/restored.h"
#include "daemon/resume.h"
#include "records/holdings.h"

#include <uv.h>

/* degraded.c */
struct degraded {
    char isolation[ERROR_MESSAGE_SIZE];
    struct member_faults faults; /* Of the listeners. */
    bool restarts;               /* The parts start again to end the isolation. */
    unsigned n_ticks;
    bool is_retrying; /* WORK runs, and owns the members below. */
    uv_work_t work;
    bool would_improve;
    int metrics_fd; /* -1: see METRICS_ERROR. */
    char metrics_address[MEMBER_ADDRESS_MAX + 1];
    struct error metrics_error;
    struct address_list own_addresses; /* Of the cluster port. */
    char port_conflict[MEMBER_FAULT_SIZE];
};

struct daemon {
    const struct daemon_settings *settings;
    uv_loop_t loop;
    uv_signal_t signals[2];
    size_t n_signals;      /* Initialised signals. */
    struct bring_up parts; /* Exist before the loop runs and after it ends. */
    struct endpoint *endpoint;
    struct observer *observer; /* Observes statements. */
    struct observer *requests;
    struct answer_cache *answers;
    struct text_cache *texts;
    struct offline_cache *offline;
    struct store *store;
    struct cluster *cluster;
    struct cluster_task transfer;     /* Moves leadership before this node stops. */
    struct cluster_task announcement; /* Sends this member's address to the others. */
    struct http_server *http;
    struct http_server *readers; /* Serves the read-only socket. May be NULL. */
    struct http_server *metrics; /* Serves metrics on a TCP port. May be NULL. */
    struct api api;
    uint64_t started_us;
    bool starting;    /* The parts are being started. The loop runs only for signals. */
    bool interrupted; /* A signal came during the start. */
    bool stopping;
    bool https_has_stopped;
    struct error error; /* Why the daemon stops; no error: because of a signal. */

    uv_timer_t tick; /* For the next four. */
    struct degraded degraded;
    struct notice_checker *notices;
    struct resume resume;
    struct restored restored;

    uv_work_t marking;    /* Writes the mark of removed.h. */
    uint64_t given_up_by; /* The member that continues without this one; 0: none. */

    /* This server joined or enabled a cluster, or its copy is damaged: all parts stop and start again. */
    bool restarting;
    bool restart_canceled; /* A signal came meanwhile: the parts don't start again. */
    struct store_holdings_request holdings;
    bool may_switch_over;      /* It joined, and has no records of its own. */
    struct directory *enabled; /* The member directory of an interrupted enable. */
    bool is_damaged;
    bool replaces_copy; /* The copy is set aside before the next start. */
};

/* membership.c */

/* Starts to check notices and to resume interrupted changes. The cluster must be open.
 * ERROR_NO_MEMORY. */
MUST_CHECK int membership_watch(struct daemon *d, struct error *error);

/* The cluster removed this member, or this standalone server has joined a cluster. DATA is the
 * daemon. */
void membership_on_removed(void *data);

/* Member MEMBER_ID continues without this one. DATA is the daemon. */
void membership_on_given_up(void *data, uint64_t member_id);

/* Reports that the daemon is ready. A standalone server first looks for an interrupted enable. */
void membership_on_store_ready(struct daemon *d);

/* degraded.c */

/* Logs what bring_up() has missed, and sets api.isolation. */
void degraded_note_isolation(struct daemon *d);

/* Serves metrics now, or as soon as their address is usable. */
void degraded_start_metrics(struct daemon *d);

/* To be called once a second. */
void degraded_tick(struct daemon *d);

/* copy_host.c */

/* Its DATA is the daemon. */
extern const struct cluster_copy_host daemon_copy_host;

/* Checks and compares the copy, and acts on what the node reports. To be called once a second. */
void copy_host_tick(struct daemon *d);

/* stop.c */

/* Hands leadership over, and stops. */
void daemon_stop(struct daemon *d);

/* Stops without handing leadership over. The caller has set STOPPING. */
void daemon_stop_serving(struct daemon *d);

/* Stops all parts, and has them started again. */
void daemon_restart(struct daemon *d);

/* Writes the files with which the node starts again as a member. The loop must have ended. */
void daemon_prepare_restart(struct daemon *d);

#endif
