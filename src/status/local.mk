# Included by the Makefile.am at the top.
noinst_LIBRARIES += libstatus.a
libstatus_a_SOURCES = $(status_sources)
$(libstatus_a_OBJECTS): $(entity_mappers)
