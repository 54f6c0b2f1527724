# Included by the Makefile.am at the top.
noinst_LIBRARIES += libcluster.a
cluster_libraries = libcluster.a $(http_libraries) $(records_libraries)
libcluster_a_SOURCES = $(cluster_sources)
$(libcluster_a_OBJECTS): $(entity_mappers)
