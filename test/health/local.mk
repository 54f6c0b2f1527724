# Included by the Makefile.am at the top.
test_unit_test_cluster_replication_SOURCES = test/unit/test_cluster_replication.c \
	$(cluster_world_sources)
test_unit_test_cluster_replication_LINK = $(cluster_world_link)

health_scripts = test/health/evacuation.sh test/health/failover.sh test/health/firewall.sh \
	test/health/frozen_disk.sh test/health/no_leader.sh
dist_check_SCRIPTS += $(health_scripts)
EXTRA_DIST += test/health/common.bash
CODE_TESTS += test/health/evacuation.sh test/health/no_leader.sh
if ENGINE_CORRECTED
CODE_TESTS += test/health/failover.sh test/health/firewall.sh
SOURCE_TESTS += test/health/frozen_disk.sh
endif
