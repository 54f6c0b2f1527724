#!/bin/sh
# Six steps of the torture: three nodes with BIRD and FRR, direct return and NAT. They have unnumbered
# sessions with two routers on two uplinks, and their clients are behind a small MTU.
exec "$(dirname "$0")/torture.py" --setups bgp-direct --seed 14749 --network 1 --steps 6 \
    --faults dying-backend,flush,dead-router,route-filter --hold 1.5 --quiet 4
