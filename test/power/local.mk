# Included by the Makefile.am at the top. README.md explains the target `power-cuts`.
EXTRA_DIST += test/power/README.md

# Built like test/lib/kill_at.la.
check_LTLIBRARIES += test/power/recorder.la
test_power_recorder_la_SOURCES = test/power/recorder.c
test_power_recorder_la_CFLAGS = $(AM_CFLAGS) -fvisibility=default
test_power_recorder_la_LDFLAGS = $(AM_LDFLAGS) -module -avoid-version -rpath /nowhere

# The linker takes no member of an archive whose symbols it has already.
test_tools += test/power/lbstated-without-removal
test_power_lbstated_without_removal_SOURCES = $(lbstated_SOURCES) test/power/without_removal.c
test_power_lbstated_without_removal_LDADD = $(lbstated_LDADD)

if ENGINE_CORRECTED
TESTS += test/power/finds.py test/power/older_schema.py test/power/older_log.py \
	test/power/sample.py
endif

STATES = all
power-cuts: $(BUILT_SOURCES) lbstated lbctl test/power/recorder.la
	STATES=$(STATES) SEED=$(SEED) PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
		$(PYTEST) --maxfail=0 -k '$(PROCEDURE)' \
		$(srcdir)/test/power/sample.py $(srcdir)/test/power/older_schema.py
.PHONY: power-cuts
