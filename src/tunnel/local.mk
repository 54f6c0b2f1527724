# Included by the Makefile.am at the top.
noinst_LIBRARIES += libtunnel.a
tunnel_libraries = libtunnel.a $(SSL_LIBS) $(node_libraries)
libtunnel_a_SOURCES = $(tunnel_sources)
