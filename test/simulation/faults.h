/* faults.h - cuts links, stalls disks, crashes nodes and starts them again, all at random. */
#ifndef LBSTATE_TEST_SIMULATION_FAULTS_H
#define LBSTATE_TEST_SIMULATION_FAULTS_H

#include "test/simulation/world.h"

/* Chooses the mix of faults for a run, and starts all nodes. */
void faults_reset(void);

/* May cause a fault at NODE now. For the short moments in which faults matter most. */
void faults_provoke(struct node *node);

/* Ends all faults. Nodes that are down start soon. */
void faults_heal(void);

#endif
