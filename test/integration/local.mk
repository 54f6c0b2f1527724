# Included by the Makefile.am at the top. Each test runs the daemons of this build. Programs called
# test_NAME.c need no entry (autogen.sh).
integration_scripts = \
	test/integration/events.sh \
	test/integration/export_local.sh \
	test/integration/first_release.sh \
	test/integration/incus_cluster.sh \
	test/integration/join_settings.sh \
	test/integration/lost_files.sh \
	test/integration/metrics_address.sh \
	test/integration/moves.sh \
	test/integration/queries.sh \
	test/integration/settings.sh \
	test/integration/upgrade.sh
# Not for sanitizers: they can't be loaded behind kill_at.la, and examples.sh, votes.sh and
# test_both_clients run code that other tests run as well.
integration_source_scripts = \
	test/integration/examples.sh \
	test/integration/join_kill.sh \
	test/integration/recover_kill.sh \
	test/integration/votes.sh
integration_long_scripts = \
	test/integration/cluster.sh \
	test/integration/five.sh \
	test/integration/recover.sh
check_PROGRAMS += $(integration_tests) test/integration/listen \
	test/integration/test_incus_client test/integration/test_lbctl
dist_check_SCRIPTS += $(integration_scripts) $(integration_source_scripts) \
	$(integration_long_scripts) test/integration/enter_kill.sh
CODE_TESTS += $(integration_tests) $(integration_scripts)
integration_python = \
	test/integration/addresses.py \
	test/integration/default_names.py \
	test/integration/deployment.py \
	test/integration/exact_restore.py \
	test/integration/first_mistakes.py \
	test/integration/history.py \
	test/integration/https.py \
	test/integration/https_clients.py \
	test/integration/lists.py \
	test/integration/loopback_names.py \
	test/integration/name_server.py \
	test/integration/openapi.py \
	test/integration/read_socket.py \
	test/integration/remote_shares.py \
	test/integration/remotes.py \
	test/integration/restore_history.py \
	test/integration/size_limit.py \
	test/integration/ui.py \
	test/integration/unread_lists.py
dist_check_SCRIPTS += $(integration_python)
CODE_TESTS += $(integration_python)
EXTRA_DIST += test/integration/named_lab.py test/integration/records.py \
	test/integration/remote_common.py
$(integration_python:%=%.log): lbctl$(EXEEXT) lbstated$(EXEEXT)
check_PROGRAMS += test/integration/test_both_clients
SOURCE_TESTS += $(integration_source_scripts) test/integration/test_both_clients

api_v2_tests = test/integration/api_v2.py test/integration/api_v2_cluster.py \
	test/integration/api_v2_files.py test/integration/apply.py test/integration/lan.py \
	test/integration/floating.py
CODE_TESTS += $(api_v2_tests)
dist_check_SCRIPTS += $(api_v2_tests)
EXTRA_DIST += test/integration/api_v2_common.py
$(api_v2_tests:%=%.log): lbctl$(EXEEXT) lbstated$(EXEEXT)

check_PROGRAMS += test/integration/list_routes
dist_check_SCRIPTS += test/integration/rights.py
CODE_TESTS += test/integration/rights.py
# A variable, because Automake writes no rule for a target that is named here.
rights_log = test/integration/rights.py.log
$(rights_log): lbctl$(EXEEXT) lbstated$(EXEEXT) test/integration/list_routes$(EXEEXT)

# Not for sanitizers: one measures memory, and one runs the programs of a release.
backup_source_tests = test/integration/import_large.py test/integration/import_releases.py
backup_code_tests = test/integration/backup_property.py test/integration/import_files.py
SOURCE_TESTS += $(backup_source_tests)
CODE_TESTS += $(backup_code_tests)
dist_check_SCRIPTS += $(backup_source_tests) $(backup_code_tests)
EXTRA_DIST += test/integration/backup_common.py test/integration/backup_keys.py \
	test/data/schema-1-dump.sql test/data/schema-1-records.json test/data/schema-2-dump.sql \
	test/data/schema-2-export.json test/data/schema-2-records.json
$(backup_source_tests:%=%.log) $(backup_code_tests:%=%.log): lbctl$(EXEEXT) lbstated$(EXEEXT)

# Not for sanitizers: it measures memory.
integration_memory_test = test/integration/log_memory.py
SOURCE_TESTS += $(integration_memory_test)
dist_check_SCRIPTS += $(integration_memory_test)
$(integration_memory_test:%=%.log): lbctl$(EXEEXT) lbstated$(EXEEXT)

test_integration_test_backup_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\" \
	-DTEST_OPERATIONS=\"$(abs_top_srcdir)/doc/operations.md\"
test_integration_test_events_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"
test_integration_test_import_CPPFLAGS = $(AM_CPPFLAGS) -DTEST_DATA_DIR=\"$(abs_top_srcdir)/test/data\"

# Loaded into the daemon, never installed: hence the -rpath, which makes libtool build it shared.
check_LTLIBRARIES = test/lib/kill_at.la
test_lib_kill_at_la_SOURCES = test/lib/kill_at.c
# It takes the place of functions that others call.
test_lib_kill_at_la_CFLAGS = $(AM_CFLAGS) -fvisibility=default
test_lib_kill_at_la_LDFLAGS = $(AM_LDFLAGS) -module -avoid-version -rpath /nowhere

# So that one script can be run in a fresh folder.
$(integration_scripts:.sh=.log) $(integration_source_scripts:.sh=.log) \
$(integration_long_scripts:.sh=.log) test/integration/enter_kill.log: \
	lbctl$(EXEEXT) lbstated$(EXEEXT) test/lib/kill_at.la test/integration/listen$(EXEEXT)

EXTRA_DIST += test/integration/README.md test/integration/cluster_common.bash \
	test/data/README.md test/data/format-1.tar.xz test/data/schema-2-state.tar.xz \
	test/data/real test/lsan.supp test/tsan.supp

# A variable, because Automake writes no rule for a target that is named here.
integration_traffic_test = test/integration/lbtrafficd.py test/integration/unread_log.py
dist_check_SCRIPTS += $(integration_traffic_test)
CODE_TESTS += $(integration_traffic_test)
$(integration_traffic_test:%=%.log): lbstated$(EXEEXT) lbtrafficd$(EXEEXT)
