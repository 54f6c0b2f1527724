# Included by the Makefile.am at the top.
#
# libengine.a is the engine and its corrections, as one object that shows its public functions
# only: it has names that we use, too (raft_close()).
engine_libraries = libengine.a $(ENGINE_LIBS) $(UV_LIBS) $(SQLITE_LIBS) $(base_libraries)
noinst_LIBRARIES += libcorrections.a
libcorrections_a_SOURCES = \
	src/engine/control.h \
	src/engine/dqlite_types.h \
	src/engine/extensions/delta.c \
	src/engine/extensions/delta.h \
	src/engine/extensions/entries.c \
	src/engine/extensions/entry_index.h \
	src/engine/extensions/events.c \
	src/engine/extensions/events.h \
	src/engine/extensions/failover.h \
	src/engine/extensions/floor.h \
	src/engine/extensions/log_size.h \
	src/engine/extensions/pages.c \
	src/engine/extensions/progress.h \
	src/engine/extensions/snapshot_sum.h \
	src/engine/extensions/source.h \
	src/engine/extensions/writes.c \
	src/engine/raft_types.h \
	src/engine/state.h
if ENGINE_CORRECTED
engine_wrapped = $(srcdir)/src/engine/wrapped-$(ENGINE_PREFIX)
engine_private = $(srcdir)/src/engine/private-$(ENGINE_PREFIX)
libcorrections_a_SOURCES += \
	src/engine/control.c \
	src/engine/extensions/apply.c \
	src/engine/extensions/checksum.c \
	src/engine/extensions/clock.c \
	src/engine/extensions/commit_notice.c \
	src/engine/extensions/committed.c \
	src/engine/extensions/deletion.c \
	src/engine/extensions/disk_pauses.c \
	src/engine/extensions/early_apply.c \
	src/engine/extensions/failover.c \
	src/engine/extensions/floor.c \
	src/engine/extensions/flushed.c \
	src/engine/extensions/flushed.h \
	src/engine/extensions/log_size.c \
	src/engine/extensions/log_writes.c \
	src/engine/extensions/log_zeros.c \
	src/engine/extensions/log_zeros.h \
	src/engine/extensions/memory_check.c \
	src/engine/extensions/misfit.c \
	src/engine/extensions/progress.c \
	src/engine/extensions/rewrite.c \
	src/engine/extensions/snapshot_sum.c \
	src/engine/extensions/source.c \
	src/engine/extensions/vacuum.c \
	src/engine/failure.c \
	src/engine/fixes/append.c \
	src/engine/fixes/catch_up.c \
	src/engine/fixes/configuration.c \
	src/engine/fixes/election.c \
	src/engine/fixes/first_segment.c \
	src/engine/fixes/log_memory.c \
	src/engine/fixes/memory.c \
	src/engine/fixes/new_leader.c \
	src/engine/fixes/promotion.c \
	src/engine/fixes/rollback.c \
	src/engine/fixes/snapshot.c \
	src/engine/fixes/snapshot_read.c \
	src/engine/fixes/statement.c \
	src/engine/fixes/storage.c \
	src/engine/fixes/term.c \
	src/engine/fixes/truncation.c \
	src/engine/fixes/truncation.h
else
engine_wrapped = $(srcdir)/src/engine/wrapped-uncorrected
engine_private = $(srcdir)/src/engine/private-uncorrected
libcorrections_a_SOURCES += src/engine/uncorrected.c
endif
# link.sh renames and hides symbols, which it can't do in the intermediate code of link-time
# optimization. A flag of the library would lose against the user's, which come last.
$(libcorrections_a_OBJECTS): override CFLAGS += -fno-lto
engine_link = $(AM_V_GEN)LD='$(LD)' NM='$(NM)' OBJCOPY='$(OBJCOPY)' AR='$(AR)' \
	$(SHELL) $(srcdir)/src/engine/link.sh
engine_parts = $(engine_wrapped) libcorrections.a $(ENGINE_ARCHIVES) \
	$(srcdir)/src/engine/link.sh

libengine.a: $(engine_parts) $(engine_private) $(srcdir)/src/engine/names.sh
	$(AM_V_at)NM='$(NM)' $(SHELL) $(srcdir)/src/engine/names.sh $(engine_private) \
		libcorrections.a $(ENGINE_ARCHIVES)
	$(engine_link) $@ $(engine_wrapped) $(ENGINE_PREFIX) libcorrections.a $(ENGINE_ARCHIVES)

# The same with all names, for tests of the corrections.
libengine-open.a: $(engine_parts)
	$(engine_link) $@ $(engine_wrapped) "" libcorrections.a $(ENGINE_ARCHIVES)
CLEANFILES += libengine.a libengine-open.a
EXTRA_DIST += \
	src/engine/check.sh \
	src/engine/link.sh \
	src/engine/names.sh \
	src/engine/private-cowsql \
	src/engine/private-dqlite \
	src/engine/private-uncorrected \
	src/engine/versions \
	src/engine/wrapped-cowsql \
	src/engine/wrapped-dqlite \
	src/engine/wrapped-uncorrected
