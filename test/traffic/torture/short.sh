#!/bin/sh
# Eight steps of the torture: three nodes on three links, with bridges, routers and published ports.
exec "$(dirname "$0")/torture.py" --setups arp --seed 50 --network 1 --steps 8 --hold 1.5 --quiet 4
