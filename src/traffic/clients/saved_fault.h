/* saved_fault.h - converts one phase of a port's history to JSON and back, so that judge.h goes on
 * with a reported fault after a restart. The times stay those of clock_monotonic_us(), so the text
 * is valid only until the next boot. No I/O. Without memory the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_SAVED_FAULT_H
#define LBSTATE_TRAFFIC_SAVED_FAULT_H

#include "base/json_writer.h"
#include "traffic/clients/port_history.h"

#include <jansson.h>

/* True if PHASE of HISTORY has reported failures. */
bool saved_fault_is_needed(const struct port_history *history, enum phase phase);

/* Writes PHASE of HISTORY as one JSON value. */
void saved_fault_write(const struct port_history *history, enum phase phase, struct json_writer *w);

/* Replaces a phase of HISTORY with SAVED, which may be NULL. Returns false, and changes nothing, if
 * SAVED is malformed or has a time after NOW_US. */
bool saved_fault_read(struct port_history *history, json_t *saved, uint64_t now_us);

#endif
