# Included by the Makefile.am at the top.
EXTRA_DIST += bench/README.md bench/backend_costs.py bench/backend_faults.py bench/balancers.py \
	bench/baseline.py bench/cells.py bench/cluster.py bench/count-instructions \
	bench/direct_baseline.py bench/direct_costs.py bench/farms.py bench/goals.py \
	bench/instructions.py bench/instructions_guest.sh bench/lab.py bench/lasting.py \
	bench/lasting_lans.py bench/lone_node.py bench/member.py bench/open_loop.py bench/pools.py \
	bench/processes.py bench/report.py bench/results bench/run bench/shares.py bench/stalls.py \
	bench/sustained.py bench/systems.py bench/traffic_baseline.py bench/traffic_failover.py \
	bench/lease_clients.py bench/registrations.py bench/waiting.py

# make bench builds what bench/run needs; make check builds it, too, so that it stays in order.
bench_programs = bench/backend$(EXEEXT) bench/connect$(EXEEXT) bench/load$(EXEEXT) \
	bench/stream$(EXEEXT) bench/arrivals$(EXEEXT) bench/echo$(EXEEXT) \
	bench/repeat$(EXEEXT) bench/hold$(EXEEXT)
test_tools += bench/backend bench/connect bench/load bench/stream bench/arrivals \
	bench/echo bench/repeat bench/hold
bench_arrivals_SOURCES = bench/arrivals.c bench/program.c bench/program.h
bench_arrivals_LDADD = $(base_libraries)
bench_backend_SOURCES = bench/backend.c bench/program.c bench/program.h
bench_backend_LDADD = $(base_libraries)
bench_connect_SOURCES = bench/connect.c bench/program.c bench/program.h
bench_connect_LDADD = $(base_libraries)
bench_echo_SOURCES = bench/echo.c bench/program.c bench/program.h
bench_echo_LDADD = $(base_libraries)
bench_hold_SOURCES = bench/hold.c bench/program.c bench/program.h
bench_hold_LDADD = $(base_libraries)
bench_load_SOURCES = bench/load.c bench/load.h bench/load_etcd.c bench/load_lbstate.c \
	bench/program.c bench/program.h bench/record.c bench/record.h
bench_load_LDADD = $(base_libraries)
bench_repeat_SOURCES = bench/repeat.c bench/program.c bench/program.h
bench_repeat_LDADD = $(base_libraries)
bench_stream_SOURCES = bench/stream.c bench/program.c bench/program.h
bench_stream_LDADD = $(base_libraries)

bench: $(bench_programs) $(bin_PROGRAMS) $(sbin_PROGRAMS)
.PHONY: bench
