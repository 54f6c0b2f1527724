# Included by the Makefile.am at the top.
EXTRA_DIST += src/traffic/README.md $(traffic_sources)
