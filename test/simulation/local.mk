# Included by the Makefile.am at the top.
#
# The simulation goes through link.sh together with the corrections, so that its calls of Raft reach
# the corrected functions, as the engine's own calls do.
EXTRA_DIST += test/simulation/README.md

if ENGINE_CORRECTED
check_LIBRARIES += libsimulation.a
libsimulation_a_CPPFLAGS = $(AM_CPPFLAGS) -include $(srcdir)/test/simulation/hooks.h
libsimulation_a_SOURCES = \
	$(libcorrections_a_SOURCES) \
	test/simulation/disk.c \
	test/simulation/disk.h \
	test/simulation/dqlite_interface.h \
	test/simulation/entry.c \
	test/simulation/entry.h \
	test/simulation/faults.c \
	test/simulation/faults.h \
	test/simulation/hooks.h \
	test/simulation/members.c \
	test/simulation/members.h \
	test/simulation/memory.c \
	test/simulation/memory.h \
	test/simulation/network.c \
	test/simulation/network.h \
	test/simulation/orders.c \
	test/simulation/orders.h \
	test/simulation/process.c \
	test/simulation/process.h \
	test/simulation/raft_interface.h \
	test/simulation/rules.c \
	test/simulation/rules.h \
	test/simulation/world.c \
	test/simulation/world.h
simulation_parts = $(engine_wrapped) libsimulation.a $(ENGINE_ARCHIVES)
simulation_main = test/simulation/main.c src/cluster/roles.c src/cluster/roles_absence.c \
	src/cluster/roles_health.c test/lib/temp_dir.c
simulation_libraries = $(ENGINE_LIBS) $(UV_LIBS) $(SQLITE_LIBS) $(base_libraries) $(CMOCKA_LIBS)
simulation_link_without = $(AM_V_GEN)LD='$(LD)' NM='$(NM)' AR='$(AR)' \
	$(SHELL) $(srcdir)/test/simulation/link-without.sh

libsimulated.a: $(simulation_parts)
	$(engine_link) $@ $(engine_wrapped) "" libsimulation.a $(ENGINE_ARCHIVES)
libwithout-new-leader.a: $(simulation_parts)
	$(simulation_link_without) new_leader $@ $(simulation_parts)
libwithout-rollback.a: $(simulation_parts)
	$(simulation_link_without) rollback $@ $(simulation_parts)
CLEANFILES += libsimulated.a libwithout-new-leader.a libwithout-rollback.a

test_tools += \
	test/simulation/simulate \
	test/simulation/without-new-leader \
	test/simulation/without-rollback
test_simulation_simulate_SOURCES = $(simulation_main)
test_simulation_simulate_LDADD = libsimulated.a $(simulation_libraries)
test_simulation_without_new_leader_SOURCES = $(simulation_main)
test_simulation_without_new_leader_LDADD = libwithout-new-leader.a $(simulation_libraries)
test_simulation_without_rollback_SOURCES = $(simulation_main)
test_simulation_without_rollback_LDADD = libwithout-rollback.a $(simulation_libraries)
TESTS += test/simulation/finds.sh test/simulation/holds.sh

SEEDS = 10000
simulate: test/simulation/simulate
	test/simulation/simulate $(SEED:%=--seed %) --seeds $(SEEDS) --keep-going
endif
.PHONY: simulate
