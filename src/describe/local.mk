# Included by the Makefile.am at the top.
noinst_PROGRAMS += src/describe/describe
src_describe_describe_SOURCES = src/describe/describe.h src/describe/main.c src/describe/page.c \
	src/describe/findings.c src/describe/schema.c src/describe/settings.c
src_describe_describe_LDADD = $(ctl_libraries)
$(src_describe_describe_OBJECTS): $(client_header) $(entity_kinds) $(entity_mappers)
apply_schema = src/describe/apply.schema.json
applyschemadir = $(pkgdatadir)
applyschema_DATA = $(apply_schema)
CLEANFILES += $(apply_schema)
$(apply_schema): src/describe/describe$(EXEEXT)
	$(AM_V_GEN)$(EMULATOR) src/describe/describe$(EXEEXT) schema >$@.tmp && mv $@.tmp $@

update-keys: src/describe/describe$(EXEEXT)
	$(AM_V_GEN)$(EMULATOR) src/describe/describe$(EXEEXT) page >keys.md.tmp && \
	mv keys.md.tmp $(srcdir)/doc/reference/keys.md
.PHONY: update-keys

update-findings: src/describe/describe$(EXEEXT)
	$(AM_V_GEN)$(EMULATOR) src/describe/describe$(EXEEXT) findings >problems.md.tmp && \
	mv problems.md.tmp $(srcdir)/doc/reference/problems.md
.PHONY: update-findings

update-settings: src/describe/describe$(EXEEXT)
	$(AM_V_GEN)sed '/^| keepalived | HAProxy |/,$$d' $(srcdir)/doc/reference/convert.md >convert.md.tmp && \
	$(EMULATOR) src/describe/describe$(EXEEXT) settings >>convert.md.tmp && \
	mv convert.md.tmp $(srcdir)/doc/reference/convert.md
.PHONY: update-settings
