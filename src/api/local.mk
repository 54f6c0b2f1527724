# Included by the Makefile.am at the top.
noinst_LIBRARIES += libapi.a
api_libraries = libapi.a libstatus.a $(cluster_libraries)
libapi_a_SOURCES = $(api_sources)
$(libapi_a_OBJECTS): $(entity_mappers)

# The description of /2.0. It is installed, and compiled into the daemon.
nodist_pkgdata_DATA = src/api/openapi.json
nodist_libapi_a_SOURCES = src/api/openapi_text.c
EXTRA_DIST += src/api/openapi.in.json
CLEANFILES += src/api/openapi.json src/api/openapi_text.c src/api/openapi_text.c.new

src/api/openapi.json: src/api/openapi.in.json $(entity_stamp)
	$(AM_V_GEN)$(MKDIR_P) src/api && \
	$(run_generator) --schema $(srcdir)/src/schema/schema.sql \
		--output-dir src/entity --source-prefix entity/ \
		--openapi-template $(srcdir)/src/api/openapi.in.json --openapi $@ \
		`for header in $(entity_headers); do echo $(srcdir)/$$header; done` && \
	touch $@

src/api/openapi_text.c: src/api/openapi.json
	$(AM_V_GEN){ echo '#include "api/openapi.h"' && echo 'const char openapi_text[] =' && \
		sed -e 's/[\\"?]/\\&/g' -e 's/.*/"&\\n"/' src/api/openapi.json && echo ';'; } >$@.new && \
	mv $@.new $@
