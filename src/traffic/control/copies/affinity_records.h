/* affinity_records.h - keeps the entries of the affinity table in the table of lasting flows, so
 * that they reach other nodes as flows do. Such a record has the protocol FLOW_AFFINITY. It says when
 * the entry expires, on this node's monotonic clock. No I/O. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_RECORDS_H
#define LBSTATE_TRAFFIC_AFFINITY_RECORDS_H

#include "traffic/dataplane/affinity/affinity_sweep.h"
#include "traffic/dataplane/lasting/lasting_table.h"

/* A renewal is published once it has moved the expiry by more than the timeout divided by this. */
#define AFFINITY_RECORDS_PRECISION 16

/* ADDRESS is the listen address of ENTRY. The expiry is rounded up to a second. */
struct flow_record affinity_record_of(const struct ip *address, const struct affinity_entry *entry,
                                      uint64_t now_ms);

/* The result's LEFT_MS is 0 if the entry has expired. */
struct affinity_entry affinity_record_read(const struct flow_record *record, uint64_t now_ms);

/* RECORDS, of struct flow_record, come from a node whose clock showed PEER_MS at this node's OWN_MS.
 * Converts the expiries of the affinity entries among them to this node's clock. */
void affinity_records_convert(struct buffer *records, uint64_t peer_ms, uint64_t own_ms);

/* Publishes the RECORD that a reading of the kernel has found for SERVICE, unless it is only a small
 * renewal. An entry for which TABLE has no room is left out. */
void affinity_records_put(struct lasting_table *table, const struct flow_record *record,
                          const struct service *service);

/* Call it after each reading. Ends the entries of ADDRESS that two readings in a row have missed; one
 * dump may skip entries while others expire. Returns how many entries are left. */
size_t affinity_records_end_missed(struct lasting_table *table, const struct ip *address,
                                   uint64_t now_ms);

#endif
