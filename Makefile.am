ACLOCAL_AMFLAGS = -I m4
AM_CPPFLAGS = -D_GNU_SOURCE -I$(top_srcdir)/src -I$(top_builddir)/src -I$(top_srcdir)/include \
	-I$(top_builddir)/include -I$(top_srcdir) -I$(top_builddir) \
	$(CMOCKA_CFLAGS) $(CRYPTO_CFLAGS) $(CURL_CFLAGS) \
	$(ENGINE_CFLAGS) $(JANSSON_CFLAGS) $(LLHTTP_CFLAGS) $(SQLITE_CFLAGS) $(SSL_CFLAGS) \
	$(SYSTEMD_CFLAGS) $(UV_CFLAGS) $(YAML_CFLAGS) $(CONNTRACK_CFLAGS) $(MNL_CFLAGS) $(NFTABLES_CFLAGS)
AM_CFLAGS = $(LBSTATE_CFLAGS)
AM_LDFLAGS = $(LBSTATE_LDFLAGS)
# For tests: a program of the product names its libraries itself.
LDADD = $(test_libraries) $(api_libraries) $(ctl_libraries) $(CMOCKA_LIBS)
ARFLAGS = cr

# The compiler links programs by itself: nothing in them needs libtool, which costs
# several times what it starts. It makes the shared libraries, and links what is to
# run with one that isn't installed (LIBTOOL_LINK).
LINK = $(CCLD) $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS) -o $@
LIBTOOL_LINK = $(LIBTOOL) $(AM_V_lt) --tag=CC --mode=link $(LINK)

bin_PROGRAMS =
sbin_PROGRAMS =
noinst_PROGRAMS =
lib_LTLIBRARIES =
noinst_LIBRARIES =
check_LIBRARIES =
include_HEADERS =
BUILT_SOURCES =
CLEANFILES =

# Tests that are C programs, and the programs that only serve tests. Scripts: test/local.mk.
test_programs =
test_tools =
check_PROGRAMS = $(test_programs) $(test_tools)
TESTS = $(test_programs)
TEST_EXTENSIONS = .sh .py

# Seconds for a program that hangs, not for one that is slow: its log is kept, and says where.
TEST_LIMIT = 900
LOG_COMPILER = $(srcdir)/test/limit $(TEST_LIMIT) $(SANITIZERS)
SH_LOG_COMPILER = $(LOG_COMPILER)
PYTEST = pytest-3
PY_LOG_COMPILER = $(LOG_COMPILER) env PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(PYTEST)
EXTRA_DIST = autogen.sh LICENSE .clang-format .clang-tidy .eslintrc.json $(source_readmes)

# One fragment a folder, from the ones that depend on nothing to the ones that
# depend on most (doc/architecture.md, "Folders"). The library of src/FOLDER is
# libFOLDER.a; $(FOLDER_libraries) is it and all that it needs, for LDADD.
include sources.mk
include src/base/local.mk
include src/db/local.mk
include src/generate/local.mk
include src/schema/local.mk
include src/mapper/local.mk
include src/entity/local.mk
include src/rules/local.mk
include src/engine/local.mk
include src/node/local.mk
include src/tunnel/local.mk
include src/store/local.mk
include src/records/local.mk
include src/http/local.mk
include src/cluster/local.mk
include src/status/local.mk
include src/api/local.mk
include src/ui/local.mk
include src/daemon/local.mk
include src/client/local.mk
include src/sqlite/local.mk
include src/convert/local.mk
include src/ctl/local.mk
include src/describe/local.mk
include src/checks/local.mk
include src/traffic/local.mk
include test/local.mk
include test/lib/local.mk
include test/unit/local.mk
include test/tsan/local.mk
include test/golden/local.mk
include test/integration/local.mk
include test/library/local.mk
include test/openapi/local.mk
include test/tarball/local.mk
include test/conformance/local.mk
include test/fuzz/local.mk
include test/torture/local.mk
include test/simulation/local.mk
include test/simulation/failover/local.mk
include test/upgrade/local.mk
include test/traffic/local.mk
include test/drills/local.mk
include test/power/local.mk
include test/health/local.mk
include test/shell/local.mk
include test/promises/local.mk
include bench/local.mk
include contrib/local.mk
include doc/local.mk

# Finds what compilers don't warn of (.clang-tidy). contrib/lint passes new files and further checks.
# Tests get paths as macros, whose values don't matter here. Debian 12's clang-tidy calls C23 gnu2x.
CLANG_TIDY = clang-tidy
TIDY_FILES = $$(find $(srcdir)/src -name '*.c' ! -name 'llhttp_*' ! -name '*.mapper.c' ! -name '*.queries.c' \
	! -name schema_sql.c ! -name traffic_rules.c)
TIDY_CHECKS =
TIDY_CFLAGS =
tidy_paths = $$(grep -hoE -e '-D[A-Z_]+=.?"' $(srcdir)/test/*/local.mk | sed 's/=.*/="path"/')
tidy: $(BUILT_SOURCES) inventory-headers
	printf '%s\n' $(TIDY_FILES) | xargs -P "$$(nproc)" -I {} \
		$(CLANG_TIDY) --quiet --config-file=$(srcdir)/.clang-tidy --checks='$(TIDY_CHECKS)' {} -- \
		-std=gnu2x -fno-caret-diagnostics $(AM_CPPFLAGS) $(CPPFLAGS) $(TIDY_CFLAGS) $(tidy_paths) \
		-iquote contrib/inventory -iquote $(srcdir)/contrib/inventory
.PHONY: tidy
