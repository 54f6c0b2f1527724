# Included by the Makefile.am at the top.
EXTRA_DIST += test/upgrade/README.md test/upgrade/build-release test/upgrade/next_update.sql \
	test/upgrade/lbctl_commands \
	test/upgrade/edit_record.c test/data/schema-1-cluster.tar.xz test/data/schema-2-cluster.tar.xz

# Only contrib/check runs it, because it needs a second build, with the other engine.
EXTRA_DIST += test/upgrade/engines.py

# This tree's daemons with one more schema version. Their own objects for the schema and the additions
# replace those of libstore.a and librules.a.
test_tools += test/upgrade/lbstated-next test/upgrade/lbtrafficd-next
test_upgrade_lbtrafficd_next_SOURCES = $(lbtrafficd_SOURCES) test/upgrade/next_additions.c
test_upgrade_lbtrafficd_next_LDADD = $(lbtrafficd_LDADD)
test_upgrade_lbstated_next_SOURCES = $(lbstated_SOURCES) test/upgrade/next_feature.c \
	test/upgrade/next_additions.c
nodist_test_upgrade_lbstated_next_SOURCES = test/upgrade/next_schema_sql.c
test_upgrade_lbstated_next_LDADD = $(lbstated_LDADD)
test_upgrade_lbstated_next_LINK = $(LINK) -Wl,--wrap=route_find

test/upgrade/next_schema_sql.c: $(srcdir)/src/store/embed_schema.sh $(schema_files) \
		$(srcdir)/test/upgrade/next_update.sql
	$(AM_V_GEN)rm -rf $@.d && $(MKDIR_P) test/upgrade && \
	cp -R --no-preserve=mode $(srcdir)/src/schema $@.d && \
	set -- $@.d/update-*.sql && \
	tee $@.d/update-$$(($$# + 2)).sql <$(srcdir)/test/upgrade/next_update.sql >>$@.d/schema.sql && \
	$(SHELL) $(srcdir)/src/store/embed_schema.sh $@.d >$@.d/out && mv $@.d/out $@ && rm -r $@.d
CLEANFILES += test/upgrade/next_schema_sql.c

mostlyclean-local:
	rm -rf releases
