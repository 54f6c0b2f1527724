/* keepalived.h - the reader and the translators of keepalived.conf. */
#ifndef LBSTATE_CONVERT_KEEPALIVED_H
#define LBSTATE_CONVERT_KEEPALIVED_H

#include "convert/input.h"
#include "convert/vip_table.h"

/* Blocks that only the top level has. */
#define KEEPALIVED_BLOCKS                                                                          \
    "global_defs, vrrp_instance, vrrp_sync_group, vrrp_script, vrrp_track_process, "               \
    "virtual_server, virtual_server_group"

/* The keywords of the lines that the reader has carried out. Any block may have them. */
#define KEEPALIVED_READER_LINES "include, $, @"

/* keepalived_read.c: adds the statements of FILE and of its includes. ERROR_INVALID. */
MUST_CHECK int keepalived_read(struct conversion *c, struct input_file *file, struct error *error);

/* keepalived_vrrp.c: adds the VIPs of the instances. */
void keepalived_add_vips(struct conversion *c);

/* keepalived_vrrp.c: translates what moves the VIPs. All listeners must be known. */
void keepalived_add_failover(struct conversion *c);

/* keepalived_ipvs.c: adds the listeners of the virtual servers. */
void keepalived_add_listeners(struct conversion *c);

/* keepalived_check.c: sets the check of a real SERVER of POOL. */
void keepalived_set_check(struct conversion *c, const struct server_pool *pool,
                          struct real_server *server);

#endif
