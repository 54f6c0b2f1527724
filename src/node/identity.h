/* identity.h - node.json: the node's id and address in Raft.
 *
 * Raft counts votes by id. A node that has lost its log and votes again under its old id can
 * make a majority forget acknowledged writes. So id, address and log must always belong
 * together. */
#ifndef LBSTATE_NODE_IDENTITY_H
#define LBSTATE_NODE_IDENTITY_H

#include "base/error.h"
#include "node/state_dir.h"

#include <stdbool.h>
#include <stdint.h>

#define IDENTITY_ADDRESS_SIZE 64

/* The engine bootstraps a cluster of one only if the node has this id. */
#define FIRST_NODE_ID 1

struct identity {
    uint64_t id;
    char address[IDENTITY_ADDRESS_SIZE]; /* The address in Raft's configuration; never changes. */
    bool bootstrapped;                   /* The engine has started at least once. */
};

/* Makes a unique, permanent address: "@lbstate-" and 32 random hexadecimal digits. The address is
 * also the name of an abstract socket. It is random, so that no other process can take the name
 * first. ERROR_IO. */
MUST_CHECK int identity_make_address(char out[IDENTITY_ADDRESS_SIZE], struct error *error);

/* ERROR_NOT_FOUND: there is no node.json. ERROR_CORRUPT: it doesn't decode. ERROR_IO. */
MUST_CHECK int identity_load(const struct state_dir *dir, struct identity *ret_identity,
                             struct error *error);

/* Replaces node.json atomically. It is on disk when this returns. ERROR_IO, ERROR_NO_SPACE,
 * ERROR_NO_MEMORY. */
MUST_CHECK int identity_save(const struct state_dir *dir, const struct identity *identity,
                             struct error *error);

#endif
