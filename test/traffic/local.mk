# Included by the Makefile.am at the top.
EXTRA_DIST += test/traffic/README.md test/traffic/conntrackd.conf test/traffic/docker.rules \
	test/traffic/torture/README.md
EXTRA_DIST += test/traffic/rulesets/bgp.nft test/traffic/rulesets/bridge.nft \
	test/traffic/rulesets/nat.nft test/traffic/rulesets/plain.nft

test_tools += test/traffic/failing-lbtrafficd
test_traffic_failing_lbtrafficd_SOURCES = src/traffic/main.c test/traffic/failing_allocator.c
test_traffic_failing_lbtrafficd_LINK = $(LINK) -Wl,--wrap=xcalloc
test_traffic_failing_lbtrafficd_LDADD = $(traffic_libraries)

test_tools += test/traffic/read-hints
test_traffic_read_hints_SOURCES = test/traffic/read_hints.c
test_traffic_read_hints_LDADD = $(traffic_libraries)
$(test_traffic_read_hints_OBJECTS): $(client_header)

# make traffic-torture SEED=7 TIME=1800 TORTURE_FLAGS='--keep-going'
traffic-torture: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	$(top_srcdir)/test/traffic/torture/torture.py --time $(TIME) $(SEED:%=--seed %) $(TORTURE_FLAGS)
.PHONY: traffic-torture

# It needs the packages of `contrib/setup --patroni`.
traffic-patroni: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(PYTEST) $(top_srcdir)/test/traffic/patroni.py
.PHONY: traffic-patroni

# It needs the packages of `contrib/setup --galera`.
traffic-galera: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(PYTEST) $(top_srcdir)/test/traffic/galera.py
.PHONY: traffic-galera

# It needs the packages of `contrib/setup --sessions`.
traffic-sessions: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(PYTEST) $(top_srcdir)/test/traffic/sessions.py
.PHONY: traffic-sessions

# make traffic-kernels CODENAMES=bookworm CASES=vlan
EXTRA_DIST += test/traffic/kernels/run
check_LTLIBRARIES += test/traffic/kernels/few_ports.la
test_traffic_kernels_few_ports_la_SOURCES = test/traffic/kernels/few_ports.c
test_traffic_kernels_few_ports_la_CFLAGS = $(test_lib_kill_at_la_CFLAGS)
test_traffic_kernels_few_ports_la_LDFLAGS = $(test_lib_kill_at_la_LDFLAGS)
traffic-kernels: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT) bench/arrivals$(EXEEXT) \
	bench/backend$(EXEEXT) bench/echo$(EXEEXT) test/traffic/kernels/few_ports.la
	CASES='$(CASES)' $(top_srcdir)/test/traffic/kernels/run $(CODENAMES)
.PHONY: traffic-kernels
