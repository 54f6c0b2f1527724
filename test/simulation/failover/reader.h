/* reader.h - runs the requests of traffic/dataplane/flows/flow_reader.h, whose place it takes. A request takes
 * effect in one moment, and its result may come later. */
#ifndef LBSTATE_TEST_FAILOVER_READER_H
#define LBSTATE_TEST_FAILOVER_READER_H

/* Both are for the running daemon. No request gets a result after the close. */
struct flow_reader *reader_open(void);
void reader_close(void);

#endif
