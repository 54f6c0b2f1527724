/* self_test.h - the key that switches the self-test off (doc/reference/self-test.md). That of a
 * record overrides that of its network. */
#ifndef LBSTATE_RULES_SELF_TEST_H
#define LBSTATE_RULES_SELF_TEST_H

#define SELF_TEST_KEY "traffic.self_test"

#endif
