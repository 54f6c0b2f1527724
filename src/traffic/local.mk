# Included by the Makefile.am at the top.
noinst_LIBRARIES += libtraffic.a
traffic_libraries = libtraffic.a $(rules_libraries) $(client_libraries) $(http_libraries) \
	$(NFTABLES_LIBS) $(CONNTRACK_LIBS) $(MNL_LIBS)
libtraffic_a_SOURCES = $(traffic_sources)
$(libtraffic_a_OBJECTS): $(client_header)
EXTRA_DIST += src/traffic/README.md
