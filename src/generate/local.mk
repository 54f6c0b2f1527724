# Included by the Makefile.am at the top.
#
# All of it is in a library, for the tests.
bin_PROGRAMS += src/generate/generate-database
src_generate_generate_database_LDADD = $(generate_libraries)
src_generate_generate_database_SOURCES = src/generate/main.c
noinst_LIBRARIES += libgenerate.a
generate_libraries = libgenerate.a libbase.a $(JANSSON_LIBS) $(SQLITE_LIBS)
libgenerate_a_SOURCES = $(generate_sources)
