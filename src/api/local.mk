# Included by the Makefile.am at the top.
noinst_LIBRARIES += libapi.a
api_libraries = libapi.a $(cluster_libraries)
libapi_a_SOURCES = $(api_sources)
EXTRA_DIST += src/api/README.md
EXTRA_DIST += src/api/records/README.md src/api/relay/README.md

$(libapi_a_OBJECTS): $(entity_mappers)
