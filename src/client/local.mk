# Included by the Makefile.am at the top.
#
# The files of src/base that the shared library needs are compiled into it. lbctl
# and the tests have the same in them instead (libclient.a), so that they run in the
# build folder without a script that finds the library: of libbase.a they take only
# what isn't linked with systemd's library.
lib_LTLIBRARIES += liblbstate.la
include_lbstatedir = $(includedir)/lbstate
include_lbstate_HEADERS = include/lbstate/lbstate.h include/lbstate/remote.h \
	include/lbstate/transaction.h include/lbstate/types.h include/lbstate/watch.h
nodist_include_lbstate_HEADERS = $(client_header)
liblbstate_la_CPPFLAGS = $(AM_CPPFLAGS)
liblbstate_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:3 -no-undefined -export-symbols-regex '^lbstate_'
liblbstate_la_LIBADD = $(CURL_LIBS) $(SSL_LIBS) $(JANSSON_LIBS)
liblbstate_la_SOURCES = \
	src/base/buffer.c src/base/buffer.h \
	src/base/clock.c src/base/clock.h \
	src/base/json_read.c src/base/json_read.h \
	src/base/json_skip.h \
	src/base/json_writer.c src/base/json_writer.h \
	src/base/queue.h \
	src/base/utf8.c src/base/utf8.h \
	$(client_sources)
nodist_liblbstate_la_SOURCES = $(client_tables)
noinst_LIBRARIES += libclient.a
client_libraries = libclient.a libbase.a $(CURL_LIBS) $(SSL_LIBS) $(JANSSON_LIBS)
libclient_a_CPPFLAGS = $(liblbstate_la_CPPFLAGS)
libclient_a_SOURCES = $(client_sources)
nodist_libclient_a_SOURCES = $(client_tables)
$(liblbstate_la_OBJECTS) $(libclient_a_OBJECTS): $(client_header)
pkgconfigdir = $(libdir)/pkgconfig
pkgconfig_DATA = src/client/lbstate.pc
