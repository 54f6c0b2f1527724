# Included by the Makefile.am at the top.
#
# The simulation defines the functions of the modules that it replaces, so the linker takes those
# modules from no library.
EXTRA_DIST += test/simulation/failover/README.md

# With a switch among the additions, a daemon waits for the cluster's level before it reads records.
# A release may have no switch, so the simulation takes those of the tests.
failover_program = $(failover_sources) test/upgrade/next_additions.c
failover_libraries = libapi.a $(traffic_libraries) $(api_libraries)

test_tools += test/simulation/failover/simulate
test_simulation_failover_simulate_SOURCES = $(failover_program)
test_simulation_failover_simulate_LDADD = $(failover_libraries)
$(test_simulation_failover_simulate_OBJECTS): $(client_header)

# Each of these has one file with a fault in place of the real one. Their sources are nodist, because
# `make dist` passes all names in one argument, also repeated ones, and Linux limits that to 128 KiB.
failover_put_back = $(AM_V_GEN)$(MKDIR_P) $(@D) && \
	$(SHELL) $(srcdir)/test/simulation/failover/put-back.sh

test_tools += test/simulation/failover/with-silent-restart
nodist_test_simulation_failover_with_silent_restart_SOURCES = $(failover_program) \
	test/simulation/failover/silent-restart.c
test_simulation_failover_with_silent_restart_LDADD = $(failover_libraries)
$(test_simulation_failover_with_silent_restart_OBJECTS): $(client_header)
test/simulation/failover/silent-restart.c: src/traffic/link/claims.c test/simulation/failover/put-back.sh
	$(failover_put_back) silent-restart $(srcdir)/src/traffic/link/claims.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/silent-restart.c

test_tools += test/simulation/failover/with-old-finding
nodist_test_simulation_failover_with_old_finding_SOURCES = $(failover_program) \
	test/simulation/failover/old-finding.c
test_simulation_failover_with_old_finding_LDADD = $(failover_libraries)
$(test_simulation_failover_with_old_finding_OBJECTS): $(client_header)
test/simulation/failover/old-finding.c: src/api/traffic/leases.c test/simulation/failover/put-back.sh
	$(failover_put_back) old-finding $(srcdir)/src/api/traffic/leases.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/old-finding.c

test_tools += test/simulation/failover/with-empty-server
nodist_test_simulation_failover_with_empty_server_SOURCES = $(failover_program) \
	test/simulation/failover/empty-server.c
test_simulation_failover_with_empty_server_LDADD = $(failover_libraries)
$(test_simulation_failover_with_empty_server_OBJECTS): $(client_header)
test/simulation/failover/empty-server.c: src/traffic/control/update/controller.c test/simulation/failover/put-back.sh
	$(failover_put_back) empty-server $(srcdir)/src/traffic/control/update/controller.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/empty-server.c

test_tools += test/simulation/failover/with-parting-offers
nodist_test_simulation_failover_with_parting_offers_SOURCES = $(failover_program) \
	test/simulation/failover/parting-offers.c
test_simulation_failover_with_parting_offers_LDADD = $(failover_libraries)
$(test_simulation_failover_with_parting_offers_OBJECTS): $(client_header)
test/simulation/failover/parting-offers.c: src/traffic/control/bgp/offers.c test/simulation/failover/put-back.sh
	$(failover_put_back) parting-offers $(srcdir)/src/traffic/control/bgp/offers.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/parting-offers.c

test_tools += test/simulation/failover/with-unread-self-test
nodist_test_simulation_failover_with_unread_self_test_SOURCES = $(failover_program) \
	test/simulation/failover/unread-self-test.c
test_simulation_failover_with_unread_self_test_LDADD = $(failover_libraries)
$(test_simulation_failover_with_unread_self_test_OBJECTS): $(client_header)
test/simulation/failover/unread-self-test.c: src/status/problems.c test/simulation/failover/put-back.sh
	$(failover_put_back) unread-self-test $(srcdir)/src/status/problems.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/unread-self-test.c

test_tools += test/simulation/failover/with-standby-outage
nodist_test_simulation_failover_with_standby_outage_SOURCES = $(failover_program) \
	test/simulation/failover/standby-outage.c
test_simulation_failover_with_standby_outage_LDADD = $(failover_libraries)
$(test_simulation_failover_with_standby_outage_OBJECTS): $(client_header)
test/simulation/failover/standby-outage.c: src/status/problems.c test/simulation/failover/put-back.sh
	$(failover_put_back) standby-outage $(srcdir)/src/status/problems.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/standby-outage.c

test_tools += test/simulation/failover/with-hasty-takeover
nodist_test_simulation_failover_with_hasty_takeover_SOURCES = $(failover_program) \
	test/simulation/failover/hasty-takeover.c
test_simulation_failover_with_hasty_takeover_LDADD = $(failover_libraries)
$(test_simulation_failover_with_hasty_takeover_OBJECTS): $(client_header)
test/simulation/failover/hasty-takeover.c: src/traffic/control/copies/moves.c test/simulation/failover/put-back.sh
	$(failover_put_back) hasty-takeover $(srcdir)/src/traffic/control/copies/moves.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/hasty-takeover.c

test_tools += test/simulation/failover/with-unread-adoption
nodist_test_simulation_failover_with_unread_adoption_SOURCES = $(failover_program) \
	test/simulation/failover/unread-adoption.c
test_simulation_failover_with_unread_adoption_LDADD = $(failover_libraries)
$(test_simulation_failover_with_unread_adoption_OBJECTS): $(client_header)
test/simulation/failover/unread-adoption.c: src/traffic/control/copies/moves.c test/simulation/failover/put-back.sh
	$(failover_put_back) unread-adoption $(srcdir)/src/traffic/control/copies/moves.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/unread-adoption.c

test_tools += test/simulation/failover/with-unprobed-contest
nodist_test_simulation_failover_with_unprobed_contest_SOURCES = $(failover_program) \
	test/simulation/failover/unprobed-contest.c
test_simulation_failover_with_unprobed_contest_LDADD = $(failover_libraries)
$(test_simulation_failover_with_unprobed_contest_OBJECTS): $(client_header)
test/simulation/failover/unprobed-contest.c: src/traffic/control/copies/moves.c test/simulation/failover/put-back.sh
	$(failover_put_back) unprobed-contest $(srcdir)/src/traffic/control/copies/moves.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/unprobed-contest.c

test_tools += test/simulation/failover/with-doubting-stand-in
nodist_test_simulation_failover_with_doubting_stand_in_SOURCES = $(failover_program) \
	test/simulation/failover/doubting-stand-in.c
test_simulation_failover_with_doubting_stand_in_LDADD = $(failover_libraries)
$(test_simulation_failover_with_doubting_stand_in_OBJECTS): $(client_header)
test/simulation/failover/doubting-stand-in.c: src/traffic/control/failover/vip_failover.c test/simulation/failover/put-back.sh
	$(failover_put_back) doubting-stand-in $(srcdir)/src/traffic/control/failover/vip_failover.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/doubting-stand-in.c

test_tools += test/simulation/failover/with-lasting-diversion
nodist_test_simulation_failover_with_lasting_diversion_SOURCES = $(failover_program) \
	test/simulation/failover/lasting-diversion.c
test_simulation_failover_with_lasting_diversion_LDADD = $(failover_libraries)
$(test_simulation_failover_with_lasting_diversion_OBJECTS): $(client_header)
test/simulation/failover/lasting-diversion.c: src/traffic/control/reactions/reactions.c test/simulation/failover/put-back.sh
	$(failover_put_back) lasting-diversion $(srcdir)/src/traffic/control/reactions/reactions.c >$@.new && mv $@.new $@
CLEANFILES += test/simulation/failover/lasting-diversion.c

FAILOVER_SEEDS = 10000
simulate-failover: test/simulation/failover/simulate
	test/simulation/failover/simulate $(SEED:%=--seed %) --seeds $(FAILOVER_SEEDS) --keep-going
.PHONY: simulate-failover
