# Included by the Makefile.am at the top. README.md explains the target `promises`.
EXTRA_DIST += test/promises/README.md test/promises/run $(promise_patches)

promises: test-tools
	$(srcdir)/test/promises/run build $(PATCHES)
	$(srcdir)/test/promises/run test $(PATCHES)

# test/promises/run calls the targets below, with the folder of a patch in PATCHED, and its one source
# file in PATCHED_SOURCE. They have no prerequisites of the build, so they can't change its files.
patched-object:
	$(COMPILE) -c -o $(PATCHED)/patched.o $(PATCHED)/$(PATCHED_SOURCE)

# The linker takes no member of an archive whose symbols it has already.
patched-lbstated: patched-object
	$(CCLD) $(patched_flags) -o $(PATCHED)/lbstated $(PATCHED)/patched.o \
		$(lbstated_OBJECTS) $(lbstated_LDADD) $(LIBS)

patched-lbtrafficd: patched-object
	$(CCLD) $(patched_flags) -o $(PATCHED)/lbtrafficd $(PATCHED)/patched.o \
		$(lbtrafficd_OBJECTS) $(lbtrafficd_LDADD) $(LIBS)

# libengine.a is a single object, so it is linked anew.
patched-engine: patched-object
	$(AR) $(ARFLAGS) $(PATCHED)/libcorrections.a \
		$(libcorrections_a_OBJECTS:$(PATCHED_SOURCE:.c=.o)=$(PATCHED)/patched.o)
	$(engine_link) $(PATCHED)/libengine.a $(engine_wrapped) $(ENGINE_PREFIX) \
		$(PATCHED)/libcorrections.a $(ENGINE_ARCHIVES)
	$(CCLD) $(patched_flags) -o $(PATCHED)/lbstated $(lbstated_OBJECTS) \
		$(lbstated_LDADD:libengine.a=$(PATCHED)/libengine.a) $(LIBS)
	rm $(PATCHED)/libcorrections.a $(PATCHED)/libengine.a
patched_flags = $(AM_CFLAGS) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS)

clean-promises:
	rm -rf promises
clean-local: clean-promises
.PHONY: promises clean-promises patched-object patched-lbstated patched-lbtrafficd patched-engine
