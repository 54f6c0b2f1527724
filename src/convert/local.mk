# Included by the Makefile.am at the top.
noinst_LIBRARIES += libconvert.a
libconvert_a_SOURCES = $(convert_sources)
