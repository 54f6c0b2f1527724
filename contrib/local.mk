# Included by the Makefile.am at the top.
EXTRA_DIST += \
	contrib/README.md \
	contrib/ansible \
	contrib/check \
	contrib/check-format \
	contrib/check-includes \
	contrib/checks/README.md \
	contrib/checks/budget.py \
	contrib/checks/builds.py \
	contrib/checks/changed_code.py \
	contrib/checks/comments.py \
	contrib/checks/folders.py \
	contrib/checks/jobs.py \
	contrib/checks/kept.py \
	contrib/checks/levels.py \
	contrib/checks/main.py \
	contrib/checks/measure.py \
	contrib/checks/plan.py \
	contrib/checks/programs.py \
	contrib/checks/results.py \
	contrib/checks/run.py \
	contrib/checks/schedule.py \
	contrib/checks/sources.py \
	contrib/checks/summary.py \
	contrib/checks/times.py \
	contrib/checks/work_folder.py \
	contrib/cluster \
	contrib/cluster-common.sh \
	contrib/container \
	contrib/cross \
	contrib/debian \
	contrib/debian-guest.sh \
	contrib/debian-root.sh \
	contrib/demo \
	contrib/dqlite \
	contrib/kill \
	contrib/kill-verdict.sh \
	contrib/lab/README.md \
	contrib/lab/browser.py \
	contrib/lab/cluster.py \
	contrib/lab/demo.py \
	contrib/lab/lab.py \
	contrib/lab/machine.py \
	contrib/lab/machine_site.py \
	contrib/lab/member.py \
	contrib/lab/packages.py \
	contrib/lab/processes.py \
	contrib/lab/routing.py \
	contrib/lab/screenshot.py \
	contrib/lab/waiting.py \
	contrib/lint \
	contrib/package \
	contrib/package-steps \
	contrib/package-test \
	contrib/rpm \
	contrib/setup \
	contrib/source-test \
	contrib/tarball

# contrib/kill uses it from the build folder.
noinst_PROGRAMS += contrib/impair-link
contrib_impair_link_SOURCES = contrib/impair_link.c
contrib_impair_link_LDADD = $(base_libraries)

# The programs of the tarball: the same objects, linked to need fewer libraries.
portable_programs = portable/lbctl portable/lbstated portable/lbtrafficd portable/lbtrafficd-check
portable_link = $(AM_V_CCLD)$(LINK) -Lportable/lib -Wl,--as-needed,--exclude-libs=ALL,--strip-debug,-z,now
portable-programs: $(portable_programs)
.PHONY: portable-programs
CLEANFILES += $(portable_programs) portable/lib/*
portable/lib/libcurl.so: contrib/tarball/gather-libraries contrib/tarball/contained
	$(AM_V_GEN)CC='$(CC)' LD='$(LD)' NM='$(NM)' OBJCOPY='$(OBJCOPY)' AR='$(AR)' \
		$(srcdir)/contrib/tarball/gather-libraries portable/lib
portable/lbctl: lbctl$(EXEEXT) portable/lib/libcurl.so
	$(portable_link) $(lbctl_OBJECTS) $(lbctl_LDADD) -lm
portable/lbstated: lbstated$(EXEEXT) portable/lib/libcurl.so
	$(portable_link) '-Wl,-rpath,$$ORIGIN/../lib/lbstate' $(lbstated_OBJECTS) $(lbstated_LDADD)
portable/lbtrafficd: lbtrafficd$(EXEEXT) portable/lib/libcurl.so
	$(portable_link) $(lbtrafficd_OBJECTS) $(lbtrafficd_LDADD)
portable/lbtrafficd-check: lbtrafficd-check$(EXEEXT) portable/lib/libcurl.so
	$(portable_link) $(lbtrafficd_check_OBJECTS) $(lbtrafficd_check_LDADD)

bgpdir = $(pkgdatadir)/bgp
dist_bgp_DATA = contrib/bgp/bird.conf contrib/bgp/frr.conf

prometheusdir = $(pkgdatadir)/prometheus
dist_prometheus_DATA = contrib/prometheus/alerts.yml contrib/prometheus/dashboard.json

# bash looks for a file that is named as the command.
dist_zshcompletion_DATA = contrib/completion/_lbctl
bashcompletion_DATA = contrib/completion/lbctl
CLEANFILES += $(bashcompletion_DATA)
EXTRA_DIST += contrib/completion/lbctl.bash
contrib/completion/lbctl: contrib/completion/lbctl.bash
	$(AM_V_GEN)$(MKDIR_P) contrib/completion && cp $< $@

# The directories of an installation are known to make only.
services = contrib/systemd/lbstated.service contrib/systemd/lbtrafficd.service \
	contrib/systemd/lbtrafficd-forwarding.service contrib/systemd/lbtrafficd-check@.service \
	contrib/systemd/lbtrafficd-holder@.service contrib/systemd/lbctl-register@.service
CLEANFILES += $(services) $(sysusers_DATA) $(tmpfiles_DATA)
EXTRA_DIST += contrib/systemd/lbstated.service.in contrib/systemd/lbtrafficd.service.in \
	contrib/systemd/lbtrafficd-forwarding.service.in contrib/systemd/lbtrafficd-check@.service.in \
	contrib/systemd/lbstate.sysusers contrib/systemd/lbstate-traffic.sysusers \
	contrib/systemd/lbstate.tmpfiles contrib/systemd/lbtrafficd-holder@.service.in \
	contrib/systemd/lbctl-register@.service.in
contrib/systemd/lbctl-register@.service: contrib/systemd/lbctl-register@.service.in
contrib/systemd/lbstated.service: contrib/systemd/lbstated.service.in
contrib/systemd/lbtrafficd.service: contrib/systemd/lbtrafficd.service.in
contrib/systemd/lbtrafficd-holder@.service: contrib/systemd/lbtrafficd-holder@.service.in
contrib/systemd/lbtrafficd-forwarding.service: contrib/systemd/lbtrafficd-forwarding.service.in
contrib/systemd/lbtrafficd-check@.service: contrib/systemd/lbtrafficd-check@.service.in
$(services): Makefile
	$(AM_V_GEN)$(MKDIR_P) contrib/systemd && \
	sed -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@sysconfdir[@]|$(sysconfdir)|g' \
		-e 's|@bindir[@]|$(bindir)|g' \
		-e 's|@pkglibexecdir[@]|$(pkglibexecdir)|g' $(srcdir)/$@.in >$@.tmp && mv $@.tmp $@
contrib/systemd/lbstate.conf: contrib/systemd/lbstate.sysusers
	$(AM_V_GEN)$(MKDIR_P) contrib/systemd && cp $< $@
contrib/systemd/lbstate-traffic.conf: contrib/systemd/lbstate-traffic.sysusers
	$(AM_V_GEN)$(MKDIR_P) contrib/systemd && cp $< $@
contrib/systemd/tmpfiles/lbstate.conf: contrib/systemd/lbstate.tmpfiles
	$(AM_V_GEN)$(MKDIR_P) contrib/systemd/tmpfiles && cp $< $@

if SYSTEMD_UNIT
systemdsystemunit_DATA = $(services)
dist_systemdsystemunit_DATA = contrib/systemd/lbtrafficd-shutdown.service contrib/systemd/lbtrafficd-check.socket
nftablesdropindir = $(systemdsystemunitdir)/nftables.service.d
dist_nftablesdropin_DATA = contrib/systemd/nftables/lbstate.conf
dist_pkglibexec_SCRIPTS = contrib/systemd/follow-holder contrib/systemd/tell-holder
sysusers_DATA = contrib/systemd/lbstate.conf contrib/systemd/lbstate-traffic.conf
tmpfiles_DATA = contrib/systemd/tmpfiles/lbstate.conf
endif

# The unit reads it, so it must be there; one that was edited stays.
EXTRA_DIST += contrib/lbstated.conf
install-data-local:
	$(MKDIR_P) "$(DESTDIR)$(sysconfdir)/lbstate"
	test -f "$(DESTDIR)$(sysconfdir)/lbstate/lbstated.conf" || \
		$(INSTALL_DATA) "$(srcdir)/contrib/lbstated.conf" "$(DESTDIR)$(sysconfdir)/lbstate/lbstated.conf"
uninstall-local:
	if cmp -s "$(srcdir)/contrib/lbstated.conf" "$(DESTDIR)$(sysconfdir)/lbstate/lbstated.conf"; then \
		rm -f "$(DESTDIR)$(sysconfdir)/lbstate/lbstated.conf"; fi
