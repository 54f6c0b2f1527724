/* problem_cluster.h - warns of the store: its leader, members, votes, copies, size and certificates. */
#ifndef LBSTATE_STATUS_PROBLEM_CLUSTER_H
#define LBSTATE_STATUS_PROBLEM_CLUSTER_H

#include "status/problem_search.h"

void problem_cluster_check(struct problem_search *search);

/* Warns of overdue backends. One outage causes many such warnings, and lbctl prints only the first
 * few. So this comes after all other checks. */
void problem_cluster_check_leases(struct problem_search *search);

#endif
