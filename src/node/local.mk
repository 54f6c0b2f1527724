# Included by the Makefile.am at the top.
noinst_LIBRARIES += libnode.a
node_libraries = libnode.a $(engine_libraries) $(db_libraries)
libnode_a_SOURCES = $(node_sources)
