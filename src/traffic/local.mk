# Included by the Makefile.am at the top.
noinst_LIBRARIES += libtraffic.a
traffic_libraries = libtraffic.a libtunnel.a $(SSL_LIBS) $(rules_libraries) $(client_libraries) $(http_libraries) \
	$(NFTABLES_LIBS) $(CONNTRACK_LIBS) $(MNL_LIBS)
libtraffic_a_SOURCES = $(traffic_sources)
$(libtraffic_a_OBJECTS): $(client_header)

sbin_PROGRAMS += lbtrafficd
lbtrafficd_SOURCES = src/traffic/main.c
lbtrafficd_LDADD = $(traffic_libraries)
$(lbtrafficd_OBJECTS): $(client_header)
