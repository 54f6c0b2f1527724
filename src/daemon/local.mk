# Included by the Makefile.am at the top.
sbin_PROGRAMS += lbstated
lbstated_LDADD = $(api_libraries)
lbstated_SOURCES = $(daemon_sources)
$(lbstated_OBJECTS): $(entity_mappers)
