/* inquiry.h - the questions that lbctl can put to a member's lbtrafficd, and the limits on which the
 * three programs agree (doc/development/traffic-protocol.md). */
#ifndef LBSTATE_BASE_INQUIRY_H
#define LBSTATE_BASE_INQUIRY_H

#define INQUIRY_BACKENDS "backends"
#define INQUIRY_CHECK    "check"
#define INQUIRY_FLOWS    "flows" /* Only another lbtrafficd asks this. */
#define INQUIRY_VISIT    "visit"

#define INQUIRIES_MAX      32    /* Open ones, at one lbstated or lbtrafficd. */
#define FLOW_INQUIRIES_MAX 32    /* Those for flows count apart. */
#define INQUIRY_POLL_MS    20000 /* lbstated ends a poll without inquiries after this time. */
#define INQUIRY_RETRY_MS   250   /* lbtrafficd's pause after a poll has failed. */
#define INQUIRY_ANSWER_MS  5500  /* From the delivery of an inquiry to its answer. */

#endif
