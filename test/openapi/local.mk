# Included by the Makefile.am at the top.
EXTRA_DIST += test/openapi/client.ts test/openapi/package.json test/openapi/package-lock.json

check-openapi: lbctl$(EXEEXT) lbstated$(EXEEXT) src/api/openapi.json
	PYTHONDONTWRITEBYTECODE=1 pytest-3 $(srcdir)/test/openapi/tools.py

clean-local:
	rm -rf test/openapi/work
.PHONY: check-openapi
