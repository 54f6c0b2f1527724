/* problem_evacuation.h - warns of the addresses that an evacuated member still holds, and says why
 * no other member has taken them. `lbctl cluster evacuate` prints these problems. */
#ifndef LBSTATE_STATUS_PROBLEM_EVACUATION_H
#define LBSTATE_STATUS_PROBLEM_EVACUATION_H

#include "status/problem_search.h"

void problem_evacuation_check(struct problem_search *search);

#endif
