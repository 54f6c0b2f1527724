#!/usr/bin/env python3
"""Direct return on one node."""
from fixture import FAMILIES, case, run_cases, running_site
from direct_lab import PORT, serve
from peers import ask


@case
def backends_see_clients(site):
    for family in FAMILIES:
        address = serve(site, site.backends, family)
        assert ask(site.client, address, PORT).source == getattr(site.client, family)


if __name__ == "__main__":
    with running_site(1) as running:
        running.add_network()
        run_cases(running)
