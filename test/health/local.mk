# Included by the Makefile.am at the top.
if ENGINE_CORRECTED
TESTS += test/health/failover.sh test/health/firewall.sh test/health/frozen_disk.sh
endif
