# Included by the Makefile.am at the top.
disk_drills = test/drills/frozen_disk.sh test/drills/full_disk.sh test/drills/power.sh
dist_check_SCRIPTS += $(disk_drills)
EXTRA_DIST += test/drills/README.md test/drills/disks.bash
CODE_TESTS += test/drills/frozen_disk.sh
SOURCE_TESTS += test/drills/full_disk.sh test/drills/power.sh
$(disk_drills:.sh=.log): lbstated$(EXEEXT) lbctl$(EXEEXT)

# The tests, of any folder, that rehearse failures of machines and mistakes of operators.
DRILLS = \
	$(disk_drills) \
	test/procedures/former_members.sh \
	test/procedures/interrupted.sh
if ENGINE_CORRECTED
DRILLS += \
	test/health/firewall.sh \
	test/health/frozen_disk.sh \
	test/unit/test_engine_errors \
	test/unit/test_engine_raft
endif

# Unlike `make check`, this doesn't build the other test programs.
drills: all
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(DRILLS)' check_PROGRAMS=
.PHONY: drills
