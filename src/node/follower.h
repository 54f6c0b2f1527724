/* follower.h - connects a replica to the engine. */
#ifndef LBSTATE_NODE_FOLLOWER_H
#define LBSTATE_NODE_FOLLOWER_H

#include "db/replica.h"
#include "engine/control.h"

/* REPLICA must outlive the engine. */
struct engine_follower follower_of(struct db_replica *replica, bool survives_misfit);

#endif
