# Included by the Makefile.am at the top.
EXTRA_DIST += test/tsan/README.md

if THREAD_SANITIZER
# Each program that uses libuv links libbase.a. The flag makes the linker take this file from it.
libbase_a_SOURCES += test/tsan/descriptors.c
AM_LDFLAGS += -Wl,--undefined=syscall

test_programs += test/tsan/test_reports
test_tsan_test_reports_CPPFLAGS = $(AM_CPPFLAGS) -DSUPPRESSIONS='"$(abs_top_srcdir)/test/tsan.supp"'
test_tsan_test_reports_LDADD = $(UV_LIBS) $(base_libraries) $(CMOCKA_LIBS)
endif
