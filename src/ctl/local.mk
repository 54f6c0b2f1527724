# Included by the Makefile.am at the top.
#
# All of it is in a library, so that tests can run lbctl in their process.
noinst_LIBRARIES += libctl.a
ctl_libraries = libctl.a libconvert.a librules.a libentity.a libmapper.a libdb.a libhttp.a \
	$(llhttp_libraries) $(SQLITE_LIBS) $(YAML_LIBS) $(client_libraries)
libctl_a_SOURCES = $(ctl_sources)
$(libctl_a_OBJECTS): $(client_header) $(entity_mappers)

bin_PROGRAMS += lbctl
lbctl_SOURCES = src/ctl/main.c
lbctl_LDADD = $(ctl_libraries)
