/* keepalived.h - the reader and the translators of keepalived.conf. */
#ifndef LBSTATE_CONVERT_KEEPALIVED_H
#define LBSTATE_CONVERT_KEEPALIVED_H

#include "convert/input.h"
#include "convert/local_files.h"
#include "convert/vip_table.h"

#include <assert.h>

/* Blocks that only the top level has. */
#define KEEPALIVED_BLOCKS                                                                          \
    "global_defs, vrrp_instance, vrrp_sync_group, vrrp_script, vrrp_track_process, "               \
    "virtual_server, virtual_server_group"

/* The keywords of the lines that the reader has carried out. Any block may have them. */
#define KEEPALIVED_READER_LINES "include, $, @"

#define VRRP_PRIORITY_OWNER 255

/* While this file exists, the node gets no VIP, as if keepalived were stopped. A reboot removes it. */
#define KEEPALIVED_STOP_MARKER "/run/lbstate-stopped"

/* The VIPs of an instance. */
struct vip_list {
    struct vip_entry *vip;
    struct directive *entry;
    const char *interface; /* "": the file names none. */
    struct vip_list *next;
};

/* A vrrp_instance that has VIPs, in the files of one node. */
struct vrrp_instance {
    struct directive *block;
    struct directive *group; /* Its vrrp_sync_group, or NULL. */
    struct vip_list *vips;
    struct tracked *tracked;
    unsigned priority;
    unsigned full_priority; /* With its weights, while nothing fails. */
    bool starts_as_master;
    bool preempts;
    bool has_unweighted_check; /* It has become a local check or a health check. */
    struct vrrp_instance *next;
};

/* An instance without a VIP isn't kept. */
static inline const struct vip_list *vrrp_instance_vips(const struct vrrp_instance *instance)
{
    assert(instance->vips != NULL);
    return instance->vips;
}

/* keepalived_read.c: adds the statements of FILE and of its includes. ERROR_INVALID. */
MUST_CHECK int keepalived_read(struct conversion *c, struct input_file *file, struct error *error);

/* Gives a verdict on each include that has matched no file. All files must have been read. */
void keepalived_judge_includes(struct conversion *c);

/* keepalived_vrrp.c: adds the VIPs of the instances. */
void keepalived_add_vips(struct conversion *c);

/* keepalived_vrrp.c: translates what moves the VIPs. All listeners must be known. */
void keepalived_add_failover(struct conversion *c);

/* keepalived_track.c: reads what the instances track. All ties must be known. */
void keepalived_read_tracking(struct conversion *c);

/* keepalived_track.c: translates it. All listeners must be known. */
void keepalived_add_tracking(struct conversion *c);

#define KEEPALIVED_NOTIFY_KEYWORDS "notify, notify_master, notify_backup, notify_fault, notify_stop"

/* keepalived_notify.c: true if INSTANCE or its group has a notify program. */
bool keepalived_notifies(const struct conversion *c, const struct vrrp_instance *instance);

/* keepalived_notify.c: translates the notify programs, after the tracking. */
void keepalived_add_notify(struct conversion *c);

/* keepalived_stops.c: if the script of COMMAND stops or starts keepalived, lets COMMAND run a copy
 * that changes the marker instead, and returns true. If that is impossible, or the script can't be
 * read, D gets a loss. */
bool keepalived_adapt_stops(struct conversion *c, struct directive *d,
                            struct local_command *command);

/* keepalived_track.c: gives all VIPs the check of the marker, after all scripts have been read. */
void keepalived_add_stop_check(struct conversion *c);

/* keepalived_ipvs.c: adds the listeners of the virtual servers. */
void keepalived_add_listeners(struct conversion *c);

/* keepalived_check.c: sets the check of a real SERVER of POOL. */
void keepalived_set_check(struct conversion *c, const struct server_pool *pool,
                          struct real_server *server);

#endif
