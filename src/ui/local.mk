# Included by the Makefile.am at the top. The page's files are compiled into the daemon (api/ui.h).
ui_files = \
	src/ui/address_view.js \
	src/ui/addresses.js \
	src/ui/api.js \
	src/ui/backend_change.js \
	src/ui/backend_view.js \
	src/ui/connections.js \
	src/ui/dialog.js \
	src/ui/dom.js \
	src/ui/health.js \
	src/ui/history.js \
	src/ui/history_view.js \
	src/ui/host_change.js \
	src/ui/host_view.js \
	src/ui/hosts.js \
	src/ui/icon.svg \
	src/ui/index.html \
	src/ui/main.js \
	src/ui/parts.js \
	src/ui/place.js \
	src/ui/ports.js \
	src/ui/status_view.js \
	src/ui/style.css \
	src/ui/watch.js \
	src/ui/words.js
nodist_libapi_a_SOURCES += src/api/ui_files.c
EXTRA_DIST += $(ui_files)
CLEANFILES += src/api/ui_files.c src/api/ui_files.c.new

src/api/ui_files.c: $(ui_files)
	$(AM_V_GEN)$(MKDIR_P) src/api && \
	{ echo '#include "api/ui.h"' && echo 'const struct ui_file ui_files[] = {' && \
		for file in $(ui_files); do \
			echo "{\"$${file##*/}\"," && \
			sed -e 's/[\\"?]/\\&/g' -e 's/.*/"&\\n"/' $(srcdir)/$$file && echo '},' || exit; \
		done && echo '{0}};'; } >$@.new && \
	mv $@.new $@
