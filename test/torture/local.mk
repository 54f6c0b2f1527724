# Included by the Makefile.am at the top.
#
# The checker of histories, its tests, and the programs that make histories.
TORTURE_CHECK_SOURCES = \
	test/torture/check.c \
	test/torture/check.h \
	test/torture/check_record.c \
	test/torture/check_record.h \
	test/torture/check_transaction.c \
	test/torture/check_watch.c \
	test/torture/checker.c \
	test/torture/checker.h \
	test/torture/history.c \
	test/torture/history.h \
	test/torture/timeline.c \
	test/torture/timeline.h

test_tools += test/torture/torture-check
test_torture_torture_check_SOURCES = test/torture/check_main.c $(TORTURE_CHECK_SOURCES)
test_torture_torture_check_LDADD = $(JANSSON_LIBS)

test_programs += test/torture/test_check
test_torture_test_check_SOURCES = \
	test/torture/test_check.c \
	test/torture/history_text.c \
	test/torture/history_text.h \
	$(TORTURE_CHECK_SOURCES)
test_torture_test_check_LDADD = $(JANSSON_LIBS) $(CMOCKA_LIBS)

test_programs += test/torture/test_check_watch
test_torture_test_check_watch_SOURCES = \
	test/torture/test_check_watch.c \
	test/torture/history_text.c \
	test/torture/history_text.h \
	$(TORTURE_CHECK_SOURCES)
test_torture_test_check_watch_LDADD = $(JANSSON_LIBS) $(CMOCKA_LIBS)

test_programs += test/torture/test_check_leases
test_torture_test_check_leases_SOURCES = \
	test/torture/test_check_leases.c \
	test/torture/check_leases.c \
	test/torture/check_leases.h
test_torture_test_check_leases_LDADD = $(CMOCKA_LIBS)

test_programs += test/torture/test_check_random
test_torture_test_check_random_SOURCES = \
	test/torture/test_check_random.c \
	test/torture/rng.h \
	$(TORTURE_CHECK_SOURCES)
test_torture_test_check_random_LDADD = $(JANSSON_LIBS) $(CMOCKA_LIBS)

test_programs += test/torture/test_run
test_torture_test_run_SOURCES = \
	test/torture/test_run.c \
	test/torture/deaths.c \
	test/torture/deaths.h \
	test/torture/history.c \
	test/torture/history.h \
	test/torture/history_text.c \
	test/torture/history_text.h \
	test/torture/report.c \
	test/torture/report.h
test_torture_test_run_LDADD = $(JANSSON_LIBS) $(CMOCKA_LIBS)

test_tools += test/torture/torture
test_torture_torture_SOURCES = \
	test/torture/call.c \
	test/torture/call.h \
	test/torture/check_leases.c \
	test/torture/check_leases.h \
	test/torture/client.c \
	test/torture/client.h \
	test/torture/damage.c \
	test/torture/damage.h \
	test/torture/deaths.c \
	test/torture/deaths.h \
	test/torture/fault_kinds.c \
	test/torture/fault_kinds.h \
	test/torture/faults.c \
	test/torture/faults.h \
	test/torture/files.c \
	test/torture/files.h \
	test/torture/flip.c \
	test/torture/flip.h \
	test/torture/flood.c \
	test/torture/flood.h \
	test/torture/late.c \
	test/torture/late.h \
	test/torture/nodes.c \
	test/torture/nodes.h \
	test/torture/options.c \
	test/torture/options.h \
	test/torture/others.c \
	test/torture/others.h \
	test/torture/pages.c \
	test/torture/pages.h \
	test/torture/query.c \
	test/torture/query.h \
	test/torture/reader.c \
	test/torture/reader.h \
	test/torture/record.c \
	test/torture/record.h \
	test/torture/remedy.c \
	test/torture/remedy.h \
	test/torture/replacement.c \
	test/torture/replacement.h \
	test/torture/report.c \
	test/torture/report.h \
	test/torture/rng.h \
	test/torture/services.c \
	test/torture/services.h \
	test/torture/stream.c \
	test/torture/stream.h \
	test/torture/torture.c \
	test/torture/transaction.c \
	test/torture/transaction.h \
	test/torture/watcher.c \
	test/torture/watcher.h \
	$(TORTURE_CHECK_SOURCES)
test_torture_torture_CPPFLAGS = $(AM_CPPFLAGS) -DTOP_DIR=\"$(abs_top_srcdir)\"
test_torture_torture_LDADD = $(test_libraries) $(JANSSON_LIBS)

# make torture SEED=7 TIME=600 NODES=5 TORTURE_FLAGS='--faults kill9'
TIME = 60
NODES = 3
torture: lbstated$(EXEEXT) lbctl$(EXEEXT) test/torture/torture$(EXEEXT) contrib/impair-link$(EXEEXT)
	LBSTATE_BUILD='$(abs_top_builddir)' test/torture/torture --start $(NODES) --time $(TIME) \
		$(SEED:%=--seed %) $(TORTURE_FLAGS)
.PHONY: torture
EXTRA_DIST += test/torture/README.md
