# Included by the Makefile.am at the top.
noinst_LIBRARIES += libhttp.a
http_libraries = libhttp.a $(WSLAY_LIBS) $(llhttp_libraries) $(UV_LIBS) $(CRYPTO_LIBS) $(base_libraries)
libhttp_a_SOURCES = $(http_sources)
