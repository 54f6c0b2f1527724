"""The reuse of source ports with another TCP than that of Linux at each end: lwIP's."""
import ctypes.util
import pathlib
import sys
import time

import pytest

from lab import LIMIT_S, wait_for
from port_reuse import (BLOCK_PORTS, TARGET_PORTS, WAIT_S, WATCHED, ask_in_block, make_busy,
                        running_busy_site, serve)

END = pathlib.Path(__file__).with_name("lwip_end.py")


@pytest.fixture(scope="module")
def shared_site(keep):
    if not ctypes.util.find_library("lwip"):
        pytest.skip("liblwip is missing: contrib/setup installs it")
    return keep(running_busy_site())


def start_lwip(site, name, number, *arguments):
    """Returns a host whose addresses lwIP has taken over."""
    host = site.lab.add_host(name, number)
    host.ip("address flush dev eth0", "tuntap add tap0 mode tap", "link add br0 up type bridge",
            "link set tap0 up master br0", "link set eth0 master br0")
    host.process = host.spawn("lwip", sys.executable, END, host.ipv4, *arguments)
    return host


def test_backend(site):
    """It accepts no SYN in TIME_WAIT. Clients then get another port at their next SYN."""
    host = start_lwip(site, "server", 31, "serve", TARGET_PORTS[WATCHED])
    address = serve(site, host=host)
    make_busy(site, address)
    first = ask_in_block(site, address, 7, 100)
    time.sleep(WAIT_S + 1)
    make_busy(site, address)
    second = ask_in_block(site, address, 7, 100)
    assert [(i, each) for i, each in enumerate(first) if each.is_repeated] == []
    assert any(each.is_repeated for each in second)
    assert not {each.port for each in first} & {each.port for each in second}
    host.process.kill()


def test_client(site):
    """Its sequence numbers rise slowly, so all of its connections ask for one block.

    It comes last. All hosts of lwIP have one MAC address, so another would get its late packets.
    """
    address, n = serve(site), BLOCK_PORTS + 200
    make_busy(site, address)
    with site.server.watched.holding() as held:
        start_lwip(site, "small", 30, "upload", address, WATCHED, n)
        wait_for("the connections", lambda: len(held) == n)
        for connection in held:
            connection.settimeout(LIMIT_S)
        assert [each.makefile().read() for each in held] == [f"{i}\n" for i in range(n)]
