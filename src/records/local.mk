# Included by the Makefile.am at the top.
noinst_LIBRARIES += librecords.a
records_libraries = librecords.a $(store_libraries)
librecords_a_SOURCES = $(records_sources)
$(librecords_a_OBJECTS): $(entity_mappers)
