# Included by the Makefile.am at the top.
noinst_LIBRARIES += libbase.a
base_libraries = libbase.a $(JANSSON_LIBS) $(SYSTEMD_LIBS) -lm
libbase_a_SOURCES = $(base_sources)
# For those who speak HTTP, besides libbase: $(llhttp_libraries). Where llhttp comes as C
# sources instead of a library, they are compiled here. They aren't ours, hence without warnings.
llhttp_libraries = $(LLHTTP_LIBS)
if LLHTTP_FROM_SOURCES
noinst_LIBRARIES += libllhttp.a
libllhttp_a_CPPFLAGS = -I$(LLHTTP_SOURCES) $(LLHTTP_CFLAGS) -DLLHTTP_STRICT_MODE=1
libllhttp_a_CFLAGS = $(LBSTATE_CFLAGS) -w
libllhttp_a_SOURCES = src/base/llhttp_api.c src/base/llhttp_automaton.c
llhttp_libraries += libllhttp.a
endif
