/* compare.h - the order of two numbers, for the functions that qsort() calls. */
#ifndef LBSTATE_BASE_COMPARE_H
#define LBSTATE_BASE_COMPARE_H

/* Returns -1, 0 or 1. A and B have one type, which may be signed or not, and are evaluated twice. */
#define COMPARE_NUMBERS(A, B) (((A) > (B)) - ((A) < (B)))

#endif
