#!/bin/sh
# Six steps of the torture: three nodes with BIRD and FRR behind a router, NAT, and dying backends.
exec "$(dirname "$0")/torture.py" --setups bgp --seed 10 --network 1 --steps 6 --hold 1.5 --quiet 4
