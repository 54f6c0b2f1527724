# Included by the Makefile.am at the top.
noinst_LIBRARIES += libtraffic.a
traffic_libraries = libtraffic.a libtunnel.a $(SSL_LIBS) $(rules_libraries) $(client_libraries) $(http_libraries) \
	$(NFTABLES_LIBS) $(CONNTRACK_LIBS) $(MNL_LIBS)
libtraffic_a_SOURCES = $(traffic_sources)
nodist_libtraffic_a_SOURCES = src/traffic_rules.c
$(libtraffic_a_OBJECTS): $(client_header) $(entity_mappers)

# The script finds the headers that define the numbers of the rules.
src/traffic_rules.c: $(srcdir)/src/traffic/dataplane/netlink/embed_rules.sh $(nft_files) $(traffic_sources)
	$(AM_V_GEN)$(MKDIR_P) src && \
	$(SHELL) $(srcdir)/src/traffic/dataplane/netlink/embed_rules.sh $(srcdir)/src/traffic \
		$(nft_files:src/traffic/%=%) >$@.new && mv $@.new $@
EXTRA_DIST += src/traffic/dataplane/netlink/embed_rules.sh $(nft_files)
CLEANFILES += src/traffic_rules.c src/traffic_rules.c.new

sbin_PROGRAMS += lbtrafficd
lbtrafficd_SOURCES = src/traffic/main.c
lbtrafficd_LDADD = $(traffic_libraries)
$(lbtrafficd_OBJECTS): $(client_header)
