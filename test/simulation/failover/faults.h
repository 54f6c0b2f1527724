/* faults.h - what goes wrong with nodes, links and backends. A fault lasts until it is ended. */
#ifndef LBSTATE_TEST_FAILOVER_FAULTS_H
#define LBSTATE_TEST_FAILOVER_FAULTS_H

#include <stdbool.h>

struct node;

/* Boots all nodes. */
void faults_reset(void);

void faults_begin_one(void);

/* Begins the fault that no lbstated runs. */
void faults_kill_stores(void);

/* Begins that fault, and pulls the cable of NODE on the second link. */
void faults_unplug_without_stores(struct node *node);

/* Restarts an lbtrafficd without its lbstated. It may be a stand-in by then, and a backend goes down at
 * some step. RUN_FOR lets the time pass. */
void faults_lose_records(void (*run_for)(unsigned ms));

/* False: there is no fault. */
bool faults_end_one(void);

/* Causes a short trouble that must move no address, such as a restart. Does nothing beside a fault. */
void faults_begin_harmless(void);

void faults_restart_lbtrafficd(struct node *node);

/* Ends the faults whose time is over, and starts and stops the daemons. Call it often. */
void faults_tick(void);

/* True: a fault will end by itself, or a daemon is about to start or stop. */
bool faults_are_changing(void);

unsigned faults_count(void);

/* Kills all daemons. */
void faults_power_off(void);

#endif
