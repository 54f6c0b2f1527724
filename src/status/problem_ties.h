/* problem_ties.h - warns of values of traffic.with and traffic.prefer that have no effect. */
#ifndef LBSTATE_STATUS_PROBLEM_TIES_H
#define LBSTATE_STATUS_PROBLEM_TIES_H

#include "status/problem_search.h"

void problem_ties_check(struct problem_search *search);

#endif
