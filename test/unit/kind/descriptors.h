/* descriptors.h - the descriptors of the kinds of gadget.h, for src/records/descriptors.c. */
#ifndef LBSTATE_TEST_UNIT_KIND_DESCRIPTORS_H
#define LBSTATE_TEST_UNIT_KIND_DESCRIPTORS_H

#include "records/kind.h"

extern struct record_descriptor test_gadget;
extern const struct record_descriptor badge;

#endif
