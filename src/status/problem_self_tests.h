/* problem_self_tests.h - the addresses whose self-test fails although no other problem explains that. */
#ifndef LBSTATE_STATUS_PROBLEM_SELF_TESTS_H
#define LBSTATE_STATUS_PROBLEM_SELF_TESTS_H

#include "status/problem_search.h"

/* True: the self-test of ADDRESS, which is behind BGP, fails, and no member has served clients meanwhile. */
bool problem_self_tests_fail(const struct problem_search *search, const char *address);

/* Must follow the search for all other errors. */
void problem_self_tests_check(struct problem_search *search);

#endif
