# Included by the Makefile.am at the top.
noinst_LIBRARIES += librules.a
rules_libraries = librules.a $(CRYPTO_LIBS) $(entity_libraries)
librules_a_SOURCES = $(rules_sources)
$(librules_a_OBJECTS): $(entity_mappers)
