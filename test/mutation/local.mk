# Included by the Makefile.am at the top. README.md explains the targets.
EXTRA_DIST += test/folders test/mutation/README.md

# A test's log depends on its own program. check-TESTS would build all others, too.
check-folder: $(BUILT_SOURCES)
	@tests=$$($(MAKE) -s --no-print-directory list-tests | \
		python3 -B $(srcdir)/test/mutation/folders.py '$(FOLDER)') && \
	if echo "$$tests" | grep -qvE '^test/(unit|fuzz)/[^.]*$$'; then \
		$(MAKE) $(AM_MAKEFLAGS) test-tools; \
	fi && \
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS="$$(echo $$tests)" \
		check_PROGRAMS= check_LIBRARIES= check_LTLIBRARIES=

MUTATE_DIR = mutation
mutate:
	@python3 -B $(srcdir)/test/mutation/mutate.py --copy '$(MUTATE_DIR)' \
		--configure="$$(./config.status --config)" $(SEED:%=--seed %) $(COUNT:%=--count %) \
		$(CHANGE:%=--change %) $(ONLY:%=--only '%') $(FOLDERS)

list-tests:
	@printf '%s\n' $(TESTS)
built-sources: $(BUILT_SOURCES)
.PHONY: check-folder mutate list-tests built-sources

distclean-local:
	rm -rf mutation
