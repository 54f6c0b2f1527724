#!/bin/sh
# One step of the torture: a backend closes its port, and each of its clients must get the other one.
# There is one node, so no move can explain a refusal.
exec "$(dirname "$0")/torture.py" --setups arp --kinds load-balancer --checks plain --seed 129 --network 1 \
    --methods random --steps 1 --faults dying-backend --hold 1 --quiet 1
