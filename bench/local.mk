# Included by the Makefile.am at the top.
EXTRA_DIST += bench/README.md bench/growth.py bench/report.py bench/results bench/run \
	bench/systems.py

# make bench builds what bench/run needs; make check builds it, too, so that it stays in order.
check_PROGRAMS += bench/load
bench_load_SOURCES = \
	bench/load.c bench/load.h \
	bench/load_etcd.c \
	bench/load_lbstate.c \
	bench/load_ovsdb.c \
	bench/record.c bench/record.h
bench_load_LDADD = $(base_libraries)

bench: bench/load$(EXEEXT) lbstated$(EXEEXT) lbctl$(EXEEXT)
.PHONY: bench
