# Included by the Makefile.am at the top.
EXTRA_DIST += test/drills/README.md

# The tests, of any folder, that rehearse failures of machines and mistakes of operators.
DRILLS = \
	$(disk_drills) \
	test/procedures/former_members.sh \
	test/procedures/interrupted.sh
disk_drills = test/drills/frozen_disk.sh test/drills/full_disk.sh test/drills/power.sh
TESTS += $(disk_drills)
if ENGINE_CORRECTED
DRILLS += \
	test/health/firewall.sh \
	test/health/frozen_disk.sh \
	test/unit/test_engine_errors \
	test/unit/test_engine_raft
endif

# Unlike `make check`, this doesn't build the other test programs.
drills: test-tools
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(DRILLS)' test_programs=
.PHONY: drills
