# Included by the Makefile.am at the top.
watch_tests = test/watch/members.py test/watch/streams.py
CODE_TESTS += $(watch_tests)
dist_check_SCRIPTS += $(watch_tests)
EXTRA_DIST += test/watch/watching.py
$(watch_tests:%=%.log): lbstated$(EXEEXT) lbctl$(EXEEXT)
