#!/bin/sh
# Six steps of the torture: three nodes with direct return, whose open connections must survive.
exec "$(dirname "$0")/torture.py" --setups arp-direct --seed 90 --network 1 --steps 6 --hold 1.5 \
    --quiet 4
