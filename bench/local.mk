# Included by the Makefile.am at the top.
EXTRA_DIST += bench/README.md bench/change_log.py bench/growth.py bench/report.py bench/results \
	bench/run bench/systems.py

bench_common = \
	bench/load.h \
	bench/load_etcd.c \
	bench/load_lbstate.c \
	bench/load_ovsdb.c \
	bench/program.c bench/program.h \
	bench/record.c bench/record.h

# make bench builds what bench/run needs; make check builds it, too, so that it stays in order.
check_PROGRAMS += bench/load bench/watch
bench_load_SOURCES = bench/load.c $(bench_common)
bench_load_LDADD = $(base_libraries)
bench_watch_SOURCES = bench/watch.c $(bench_common)
bench_watch_LDADD = $(base_libraries)

bench: bench/load$(EXEEXT) bench/watch$(EXEEXT) lbstated$(EXEEXT) lbctl$(EXEEXT)
.PHONY: bench
