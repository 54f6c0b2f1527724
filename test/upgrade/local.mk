# Included by the Makefile.am at the top.
dist_check_SCRIPTS += test/upgrade/build-release

mostlyclean-local:
	rm -rf releases
