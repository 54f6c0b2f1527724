# Included by the Makefile.am at the top.
noinst_LIBRARIES += libstore.a
store_libraries = libstore.a $(UV_LIBS) $(rules_libraries) $(entity_libraries) $(tunnel_libraries)
libstore_a_SOURCES = $(store_sources)
nodist_libstore_a_SOURCES = src/schema/schema_sql.c
EXTRA_DIST += src/store/embed_schema.sh

$(libstore_a_OBJECTS): $(entity_mappers)

src/schema/schema_sql.c: $(srcdir)/src/store/embed_schema.sh $(schema_files)
	$(AM_V_GEN)$(MKDIR_P) src/schema && \
	$(SHELL) $(srcdir)/src/store/embed_schema.sh $(srcdir)/src/schema > $@.new && mv $@.new $@
CLEANFILES += src/schema/schema_sql.c src/schema/schema_sql.c.new
