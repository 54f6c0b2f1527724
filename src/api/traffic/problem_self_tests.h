/* problem_self_tests.h - the addresses whose self-test fails although no other problem explains that. */
#ifndef LBSTATE_API_TRAFFIC_PROBLEM_SELF_TESTS_H
#define LBSTATE_API_TRAFFIC_PROBLEM_SELF_TESTS_H

#include "api/traffic/problem_search.h"

/* Must follow the search for all other errors. */
void problem_self_tests_check(struct problem_search *search);

#endif
