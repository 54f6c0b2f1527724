# Included by the Makefile.am at the top.
#
# autogen.sh finds the tests in shell and Python. One that the local.mk of its folder names is left to
# that file.
EXTRA_DIST += test/README.md test/limit test/plan.toml test/times test/pytest.ini test/lsan.supp \
	test/tsan.supp test/machines/README.md test/machines/make-root test/arm/run \
	$(python_files) $(shell_files)
TESTS += $(shell_tests) $(python_tests)

# All that a test may run, besides its own program.
test-tools: $(BUILT_SOURCES) $(bin_PROGRAMS) $(sbin_PROGRAMS) $(noinst_PROGRAMS) $(lib_LTLIBRARIES) \
	$(check_LTLIBRARIES) $(test_tools)
.PHONY: test-tools
