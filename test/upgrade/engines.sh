#!/bin/sh
# Moves state directories and a running cluster from cowsql to dqlite. Run it in a build folder with
# dqlite.
exec "$(dirname "$0")/engines.py" "${LBSTATE_COWSQL_DAEMON:?must name an lbstated with cowsql}"
