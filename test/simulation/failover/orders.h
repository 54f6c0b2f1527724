/* orders.h - what the administrator does: edits of records, evacuations and rebalancing. */
#ifndef LBSTATE_TEST_FAILOVER_ORDERS_H
#define LBSTATE_TEST_FAILOVER_ORDERS_H

/* These do nothing without a quorum. */

/* Creates most of the records. */
void orders_create_records(void);

void orders_give_one(void);

/* As `lbctl lb move`. Fails the run if the leader wrongly accepts or refuses the order. */
void orders_move_one(void);

#endif
