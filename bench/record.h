/* record.h - the load balancers that are written and read, the same for every system.
 *
 * Each has a number, from which its address follows. Those below RECORD_LISTED are in the set
 * "base": they are listed, and by default read and updated. The others are in the set "more". A set is a
 * network of lbstate, and a prefix of etcd's keys. */
#ifndef LBSTATE_BENCH_RECORD_H
#define LBSTATE_BENCH_RECORD_H

#include "base/buffer.h"

#include <stdint.h>

#define RECORD_LISTED       1000
#define RECORD_MAX          (1 << 24) /* Numbers are below. */
#define RECORD_SIZE_MIN     300       /* Bytes that a record takes at least in any answer. */
#define RECORD_ADDRESS_SIZE 16

const char *record_set(uint64_t number);

void record_address(uint64_t number, char address[RECORD_ADDRESS_SIZE]);

/* Appends the record as JSON, some 430 bytes. */
void record_write(struct buffer *out, uint64_t number, uint64_t version);

#endif
