# Included by the Makefile.am at the top.
EXTRA_DIST += \
	doc/api-2.md \
	doc/api.md \
	doc/architecture.md \
	doc/bgp.md \
	doc/checks.md \
	doc/cluster.md \
	doc/damage.md \
	doc/development/add-a-field.md \
	doc/development/add-a-kind.md \
	doc/development/cluster-protocol.md \
	doc/development/dependencies.md \
	doc/development/direct-return.md \
	doc/development/engine.md \
	doc/development/generate-database.md \
	doc/development/terms.md \
	doc/development/threads.md \
	doc/development/traffic-protocol.md \
	doc/choices.md \
	doc/direct.md \
	doc/failover.md \
	doc/files.md \
	doc/firewalls.md \
	doc/floating.md \
	doc/glossary.md \
	doc/history.md \
	doc/incus-compatibility.md \
	doc/install.md \
	doc/library.md \
	doc/metrics.md \
	doc/notify.md \
	doc/operations.md \
	doc/quick-start.md \
	doc/recipes.md \
	doc/recovery.md \
	doc/reference/keys.md \
	doc/remote.md \
	doc/rights.md \
	doc/self-test.md \
	doc/traffic.md \
	doc/troubleshooting.md \
	doc/upgrade.md \
	doc/watch.md \
	doc/web-page.md \
	doc/web-page.png

# generate-database isn't installed, so neither is its page.
dist_man_MANS = doc/man/lbctl.1 doc/man/lbstated.8 doc/man/lbtrafficd.8
EXTRA_DIST += doc/man/generate-database.1
