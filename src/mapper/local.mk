# Included by the Makefile.am at the top.
noinst_LIBRARIES += libmapper.a
mapper_libraries = libmapper.a $(JANSSON_LIBS) $(db_libraries)
libmapper_a_SOURCES = $(mapper_sources)
