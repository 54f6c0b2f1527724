/* cmocka_all.h - cmocka with the headers it wants before it. */
#ifndef LBSTATE_TEST_LIB_CMOCKA_ALL_H
#define LBSTATE_TEST_LIB_CMOCKA_ALL_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* cmocka 2 has a macro with the name of many fixtures' teardown. */
#undef stop

/* A failed assertion doesn't return, but cmocka 1.1 doesn't tell the static analyzer. */
#ifdef __clang_analyzer__
#define ANALYZER_ASSUME(condition)       ((condition) ? (void)0 : __builtin_abort())
#define _assert_true(result, ...)        ANALYZER_ASSUME(result)
#define _assert_int_equal(a, b, ...)     ANALYZER_ASSUME((a) == (b))
#define _assert_int_not_equal(a, b, ...) ANALYZER_ASSUME((a) != (b))
#define _fail(...)                       __builtin_abort()
#define _skip(...)                       __builtin_abort()
#endif

#endif
