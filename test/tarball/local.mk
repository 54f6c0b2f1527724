# Included by the Makefile.am at the top.
EXTRA_DIST += test/tarball/old_nftables.c

# It needs micromamba, and the folder of contrib/package in $LBSTATE_PACKAGES.
check-old-libraries: test-tools
	PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(PYTEST) $(srcdir)/test/tarball/old_libraries.py
.PHONY: check-old-libraries
