# Included by the Makefile.am at the top.
noinst_LIBRARIES += libdb.a
db_libraries = libdb.a $(JANSSON_LIBS) $(SQLITE_LIBS) $(base_libraries)
libdb_a_SOURCES = $(db_sources)
