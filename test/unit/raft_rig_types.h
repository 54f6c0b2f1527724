/* raft_rig_types.h - the declarations that raft_rig.c needs beyond those of the corrections. */
#ifndef LBSTATE_TEST_UNIT_RAFT_RIG_TYPES_H
#define LBSTATE_TEST_UNIT_RAFT_RIG_TYPES_H

#include "engine/raft_types.h"

#if defined(LBSTATE_ENGINE_COWSQL)

#include <raft/uv.h>

#define raft_assign __wrap_raft_assign

#else

struct raft_uv_transport {
    int version;
    void *data;
    void *impl;
    char errmsg[RAFT_ERRMSG_BUF_SIZE];
    engine_function init, listen, connect, close;
};

struct raft_change;
struct raft_transfer;
typedef void (*raft_change_cb)(struct raft_change *request, int status);

int raft_uv_tcp_init(struct raft_uv_transport *transport, uv_loop_t *loop);
void raft_uv_tcp_close(struct raft_uv_transport *transport);
int raft_uv_init(struct raft_io *io, uv_loop_t *loop, const char *folder,
                 struct raft_uv_transport *transport);
void raft_uv_close(struct raft_io *io);
void raft_uv_set_segment_size(struct raft_io *io, size_t size);
int raft_uv_set_snapshot_compression(struct raft_io *io, bool is_compressed);
int raft_init(struct raft *raft, struct raft_io *io, struct raft_fsm *fsm, raft_id id,
              const char *address);
int raft_bootstrap(struct raft *raft, const struct raft_configuration *configuration);
void raft_set_heartbeat_timeout(struct raft *raft, unsigned ms);
void raft_set_pre_vote(struct raft *raft, bool is_enabled);
int raft_configuration_add(struct raft_configuration *configuration, raft_id id,
                           const char *address, int role);
int raft_configuration_encode(const struct raft_configuration *configuration,
                              struct raft_buffer *ret_buffer);
int raft_add(struct raft *raft, struct raft_change *request, raft_id id, const char *address,
             raft_change_cb done);
int raft_assign(struct raft *raft, struct raft_change *request, raft_id id, int role,
                raft_change_cb done);
int raft_remove(struct raft *raft, struct raft_change *request, raft_id id, raft_change_cb done);
int raft_transfer(struct raft *raft, struct raft_transfer *request, raft_id id,
                  void (*done)(struct raft_transfer *));

#define raft_close __wrap_raft_close

#endif

#endif
