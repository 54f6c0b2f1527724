# Included by the Makefile.am at the top.
EXTRA_DIST += test/shell/alerts.yml

# Only contrib/check runs it, so that `make check` needs no linters.
EXTRA_DIST += test/shell/lint.sh
