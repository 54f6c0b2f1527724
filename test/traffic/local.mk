# Included by the Makefile.am at the top.
traffic_source_tests = test/traffic/upgrade.py test/traffic/failover.py test/traffic/manual.py
traffic_code_tests = test/traffic/restarts.py test/traffic/status.py test/traffic/packets.py
traffic_code_tests += test/traffic/links.py test/traffic/isolation.py
traffic_code_tests += test/traffic/stand_ins.py
traffic_code_tests += test/traffic/sources.py test/traffic/floating.py
traffic_code_tests += test/traffic/allow.py test/traffic/backups.py test/traffic/ties.py
traffic_code_tests += test/traffic/checks.py
traffic_code_tests += test/traffic/direct.py
traffic_code_tests += test/traffic/direct_backends.py test/traffic/direct_checks.py
traffic_code_tests += test/traffic/direct_survival.py
traffic_source_tests += test/traffic/services.py test/traffic/pairs.py
traffic_code_tests += test/traffic/bgp.py test/traffic/offers.py
traffic_code_tests += test/traffic/near_targets.py
traffic_code_tests += test/traffic/inquiries.py
traffic_code_tests += test/traffic/reach.py
traffic_code_tests += test/traffic/passage.py test/traffic/verdicts.py
traffic_source_tests += test/traffic/recipes.py
traffic_source_tests += test/traffic/page.py
SOURCE_TESTS += $(traffic_source_tests)
CODE_TESTS += $(traffic_code_tests)
dist_check_SCRIPTS += $(traffic_source_tests) $(traffic_code_tests)
EXTRA_DIST += test/traffic/docker.rules test/traffic/bgp_lab.py
EXTRA_DIST += test/traffic/README.md test/traffic/fixture.py test/traffic/peers.py
EXTRA_DIST += test/traffic/conntrackd.py test/traffic/servers.py test/traffic/holders.py
EXTRA_DIST += test/traffic/recipe_files.py test/traffic/direct_health.py test/traffic/direct_lab.py
EXTRA_DIST += \
	test/traffic/torture/README.md \
	test/traffic/torture/clients.py \
	test/traffic/torture/faults.py \
	test/traffic/torture/judge.py \
	test/traffic/torture/lasting.py \
	test/traffic/torture/layout.py \
	test/traffic/torture/limits.py \
	test/traffic/torture/model.py \
	test/traffic/torture/network.py
dist_check_SCRIPTS += test/traffic/torture/short.sh test/traffic/torture/torture.py
SOURCE_TESTS += test/traffic/torture/short.sh
$(traffic_source_tests:%=%.log) $(traffic_code_tests:%=%.log) test/traffic/torture/short.log: \
	lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)

# make traffic-torture SEED=7 TIME=1800 TORTURE_FLAGS='--limit 20'
traffic-torture: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	$(top_srcdir)/test/traffic/torture/torture.py --time $(TIME) $(SEED:%=--seed %) $(TORTURE_FLAGS)
.PHONY: traffic-torture

EXTRA_DIST += test/traffic/kernels/guest.sh test/traffic/kernels/run
traffic-kernels: lbstated$(EXEEXT) lbtrafficd$(EXEEXT) lbctl$(EXEEXT)
	$(top_srcdir)/test/traffic/kernels/run $(CODENAMES)
.PHONY: traffic-kernels
