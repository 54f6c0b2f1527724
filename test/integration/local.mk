# Included by the Makefile.am at the top. Each test runs the daemons of this build. Programs called
# test_NAME.c need no entry (autogen.sh).
test_programs += $(integration_tests)
test_tools += test/integration/list_routes test/integration/listen

test_tools += test/integration/mistaken-lbstated
test_integration_mistaken_lbstated_SOURCES = $(daemon_sources) test/integration/vacuum_mistakes.c
test_integration_mistaken_lbstated_LINK = $(LINK) -Wl,--wrap=db_vacuum_step,--wrap=db_vacuum_check
test_integration_mistaken_lbstated_LDADD = $(api_libraries)

test_integration_test_backup_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\" \
	-DTEST_BACKUP_MANUAL=\"$(abs_top_srcdir)/doc/how-to/backup.md\"
test_integration_test_events_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"
test_integration_test_import_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"

# Loaded into the daemon, never installed: hence the -rpath, which makes libtool build it shared.
check_LTLIBRARIES = test/lib/kill_at.la test/lib/shifted_clock.la test/lib/slow_disk.la
test_lib_kill_at_la_SOURCES = test/lib/kill_at.c
# It takes the place of functions that others call.
test_lib_kill_at_la_CFLAGS = $(AM_CFLAGS) -fvisibility=default
test_lib_kill_at_la_LDFLAGS = $(AM_LDFLAGS) -module -avoid-version -rpath /nowhere
test_lib_shifted_clock_la_SOURCES = test/lib/shifted_clock.c
test_lib_shifted_clock_la_CFLAGS = $(test_lib_kill_at_la_CFLAGS)
test_lib_shifted_clock_la_LDFLAGS = $(test_lib_kill_at_la_LDFLAGS)
test_lib_slow_disk_la_SOURCES = test/lib/slow_disk.c
test_lib_slow_disk_la_CFLAGS = $(test_lib_kill_at_la_CFLAGS)
test_lib_slow_disk_la_LDFLAGS = $(test_lib_kill_at_la_LDFLAGS)

EXTRA_DIST += test/integration/README.md test/data/README.md test/data/format-1.tar.xz \
	test/data/real test/data/schema-1-dump.sql test/data/schema-1-records.json \
	test/data/schema-2-dump.sql test/data/schema-2-export.json test/data/schema-2-records.json \
	test/data/schema-2-state.tar.xz
