# Included by the Makefile.am at the top.
#
# What is installed beside the programs, against what the programs say.
dist_check_SCRIPTS += test/shell/completion.sh test/shell/man.sh test/shell/systemd.sh \
	test/shell/readme.sh test/shell/bench.sh test/shell/package.sh
SOURCE_TESTS += test/shell/man.sh test/shell/completion.sh test/shell/systemd.sh \
	test/shell/readme.sh test/shell/bench.sh test/shell/package.sh
dist_check_SCRIPTS += test/shell/alerts.sh test/shell/bench_stalls.py test/shell/bench_traffic.py
SOURCE_TESTS += test/shell/alerts.sh test/shell/bench_stalls.py test/shell/bench_traffic.py
dist_check_SCRIPTS += test/shell/links.py
SOURCE_TESTS += test/shell/links.py
EXTRA_DIST += test/shell/alerts.yml
# A variable, because Automake writes no rule for a target that is named here.
bench_traffic_log = test/shell/bench_traffic.py.log
$(bench_traffic_log): bench/backend$(EXEEXT) bench/connect$(EXEEXT)
dist_check_SCRIPTS += test/shell/circles.py
SOURCE_TESTS += test/shell/circles.py
circles_log = test/shell/circles.py.log
$(circles_log): lbctl$(EXEEXT) lbstated$(EXEEXT) lbtrafficd$(EXEEXT)
# contrib/check runs it, so that `make check` needs no linters.
dist_check_SCRIPTS += test/shell/lint.sh
test/shell/completion.log: lbctl$(EXEEXT)
test/shell/man.log: lbctl$(EXEEXT) lbstated$(EXEEXT) lbtrafficd$(EXEEXT) \
	src/generate/generate-database$(EXEEXT)
test/shell/systemd.log: lbstated$(EXEEXT) lbtrafficd$(EXEEXT)
test/shell/readme.log: lbctl$(EXEEXT) lbstated$(EXEEXT) lbtrafficd$(EXEEXT)
test/shell/bench.log: lbctl$(EXEEXT) lbstated$(EXEEXT) bench/load$(EXEEXT)
