# Included by the Makefile.am at the top.
#
# The simulation defines the functions of the modules that it replaces, so the linker takes those
# modules from no library.
EXTRA_DIST += test/simulation/failover/README.md

failover_libraries = libapi.a $(traffic_libraries) $(api_libraries)

test_tools += test/simulation/failover/simulate
test_simulation_failover_simulate_SOURCES = $(failover_sources)
test_simulation_failover_simulate_LDADD = $(failover_libraries)
$(test_simulation_failover_simulate_OBJECTS): $(client_header)

FAILOVER_SEEDS = 10000
simulate-failover: test/simulation/failover/simulate
	test/simulation/failover/simulate $(SEED:%=--seed %) --seeds $(FAILOVER_SEEDS) --keep-going
.PHONY: simulate-failover
