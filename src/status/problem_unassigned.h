/* problem_unassigned.h - explains the addresses on a link for which the store names no member. */
#ifndef LBSTATE_STATUS_PROBLEM_UNASSIGNED_H
#define LBSTATE_STATUS_PROBLEM_UNASSIGNED_H

#include "status/problem_search.h"

void problem_unassigned_check(struct problem_search *search);

#endif
