# Included by the Makefile.am at the top.
#
# autogen.sh finds the tests in shell and Python. One that the local.mk of its folder names is left to
# that file.
EXTRA_DIST += test/README.md test/folders test/limit test/plan.toml test/times test/pytest.ini \
	test/lsan.supp test/tsan.supp test/machines/README.md test/machines/make-root test/arm/run \
	$(python_files) $(shell_files)
TESTS += $(shell_tests) $(python_tests)

# All that a test may run, besides its own program.
test-tools: $(BUILT_SOURCES) $(bin_PROGRAMS) $(sbin_PROGRAMS) $(noinst_PROGRAMS) $(lib_LTLIBRARIES) \
	$(check_LTLIBRARIES) $(test_tools)

# A test's log depends on its own program. check-TESTS would build all others, too.
check-folder: $(BUILT_SOURCES)
	@tests=$$($(MAKE) -s --no-print-directory list-tests | \
		python3 -B $(srcdir)/contrib/checks/folders.py '$(FOLDER)') && \
	if echo "$$tests" | grep -qvE '^test/(unit|fuzz)/[^.]*$$'; then \
		$(MAKE) $(AM_MAKEFLAGS) test-tools; \
	fi && \
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS="$$(echo $$tests)" \
		check_PROGRAMS= check_LIBRARIES= check_LTLIBRARIES=

list-tests:
	@printf '%s\n' $(TESTS)
built-sources: $(BUILT_SOURCES)
.PHONY: test-tools check-folder list-tests built-sources
