/* problem_unassigned.h - explains the addresses on a link for which the store names no member. */
#ifndef LBSTATE_API_TRAFFIC_PROBLEM_UNASSIGNED_H
#define LBSTATE_API_TRAFFIC_PROBLEM_UNASSIGNED_H

#include "api/traffic/problem_search.h"

void problem_unassigned_check(struct problem_search *search);

#endif
