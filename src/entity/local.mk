# Included by the Makefile.am at the top.
entity_kinds = src/entity/kinds.mapper.h
entity_mappers = $(entity_generated_c) $(entity_generated_h) $(entity_kinds)
# The typed part of liblbstate.
client_header = include/lbstate/records.h
client_tables = src/client/records.mapper.c
entity_stamp = src/entity/mappers.stamp

noinst_LIBRARIES += libentity.a
entity_libraries = libentity.a $(mapper_libraries)
libentity_a_SOURCES = $(entity_headers)
nodist_libentity_a_SOURCES = $(entity_mappers)
EXTRA_DIST += $(entity_queries) src/entity/check_sql.sh src/entity/run-time-sql

# The start and the end of the generator's command line.
run_generator = $(EMULATOR) src/generate/generate-database$(EXEEXT) \
	--released $(srcdir)/src/schema/released \
	--previous `sed -n 's/^.define SCHEMA_OF_PREVIOUS_RELEASE //p' $(srcdir)/src/store/schema.h`
entity_inputs = `for file in $(entity_headers) $(entity_queries); do echo $(srcdir)/$$file; done`

# One run makes all mappers: it can tell what two headers have in common, and
# make -j starts it once. The stamp says that it was done; a mapper is rewritten
# only if it changed, so that what includes it isn't built in vain.
$(entity_stamp): src/generate/generate-database$(EXEEXT) $(schema_files) src/store/schema.h \
		$(entity_headers) $(entity_queries)
	$(AM_V_GEN)$(MKDIR_P) src/entity src/client include/lbstate && rm -f $@ && \
	$(run_generator) --schema $(srcdir)/src/schema/schema.sql \
		--output-dir src/entity --source-prefix entity/ \
		--client-header $(client_header) --client-source $(client_tables) \
		--kinds $(entity_kinds) $(entity_inputs) && \
	touch $@

# What each statement costs and how it finds its rows.
query-report: $(entity_stamp)
	$(AM_V_GEN)$(run_generator) --schema $(srcdir)/src/schema/schema.sql \
		--output-dir src/entity --source-prefix entity/ --report query-report.txt $(entity_inputs)
	@echo "see query-report.txt"
.PHONY: query-report

# Writes the columns of new fields into the schema and its update (doc/development/add-a-field.md).
update-schema: src/generate/generate-database$(EXEEXT)
	$(AM_V_GEN)$(run_generator) --schema $(srcdir)/src/schema/schema.sql \
		--update $(srcdir)/src/schema $(entity_inputs)
	@set -- $(srcdir)/src/schema/update-*.sql && \
	test $$# -eq "$$(grep -c /schema/update- $(srcdir)/sources.mk)" || $(srcdir)/autogen.sh
.PHONY: update-schema

# Only the files in src/entity/run-time-sql may run SQL themselves.
noinst_DATA = src/entity/sql.stamp
CLEANFILES += src/entity/sql.stamp
src/entity/sql.stamp: src/entity/check_sql.sh src/entity/run-time-sql $(api_sources) $(cluster_sources) \
		$(ctl_sources) $(daemon_sources) $(node_sources) $(records_sources) $(store_sources)
	$(AM_V_GEN)$(SHELL) $(srcdir)/src/entity/check_sql.sh $(srcdir)/src && $(MKDIR_P) src/entity && touch $@

# A mapper that was removed by hand is made again.
$(entity_mappers) $(client_header) $(client_tables): $(entity_stamp)
	@if test ! -f $@; then \
	  rm -f $(entity_stamp); \
	  $(MAKE) $(AM_MAKEFLAGS) $(entity_stamp); \
	fi

# BUILT_SOURCES are made before `make all` and `make check` only; so that a single
# target can be built in a fresh folder, whatever includes a mapper says so:
#     $(libNAME_a_OBJECTS): $(entity_mappers)
$(libentity_a_OBJECTS): $(entity_mappers)

BUILT_SOURCES += $(entity_mappers) $(client_header) $(client_tables)
CLEANFILES += $(entity_mappers) $(client_header) $(client_tables) $(entity_stamp) query-report.txt
