"""`lbctl lb backend register` on one node: its start and end, signals, and an absent daemon."""
import contextlib
import os
import pathlib
import pty
import shlex
import signal
import subprocess
import time

import pytest

from fixture import CHECKED, running_site
from lab import wait_for
from peers import Server, ask, connect, exchange
from registering import Registration, await_states, read_backends

PORT = 8081  # No server of the site has it.
# It prints its process id, and then each signal. It ends with 7 at SIGTERM or SIGINT.
COMMAND = "python3 -uc " + shlex.quote("""
import os, signal, sys
numbers = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP}
signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
print("pid", os.getpid(), "runs")
while True:
    number = signal.sigwait(numbers)
    print("got", number.name)
    if number != signal.SIGHUP:
        sys.exit(7)
""")


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


@pytest.fixture
def address(site):
    """A load balancer with b1, for TCP and UDP."""
    return site.serve(site.backends[:1])


@pytest.fixture
def register(site, address, keep_for_test):
    """Registers b2 under the name web."""
    def start(words="", port=8080, **options):
        host = site.backends[1]
        line = f"lbctl lb backend register lan {address} web {host.ipv4}:{port} {words}"
        return keep_for_test(Registration(site, host, line, **options))
    return start


def change(site, verb, address, *words):
    site.node.lbctl("lb", *verb.split(), "lan", address, *words)


def await_web(site, address, state):
    await_states(site, address, {"b1": "active", **({"web": state} if state else {})})


def connect_to_web(site, address):
    def attempt():
        client = connect(site.client, address, 80)
        if exchange(client).backend == "b2":
            return client
        return client.close()
    return wait_for("a connection to b2", attempt)


@contextlib.contextmanager
def without_daemon(site):
    site.node.store.stop()
    try:
        yield
    finally:
        site.node.store.start()
        site.node.await_ready()


@pytest.mark.parametrize("config", [{}, CHECKED], ids=["unchecked", "checked"])
def test_no_client_comes_before_the_server_listens(site, address, register, config):
    b1, b2, _ = site.backends
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {"config": config})
    running = register(port=PORT)
    await_web(site, address, "drain")
    end = time.monotonic() + 0.6
    while time.monotonic() < end:
        assert ask(site.client, address, 80).backend == "b1"
    with Server(b2, PORT):
        site.await_backends(address, b1, b2)
        assert running.stop() == 0
    assert "Warning" not in running.said().replace("Warning: Backend web gets no clients", "")
    await_web(site, address, None)


def test_a_closed_udp_port_is_noticed_unless_probes_are_off(site, address, register):
    running = register("--port udp:80", port=PORT)
    running.await_said(f"server listens. UDP port {PORT} of 192.0.2.5: Connection refused")
    assert running.stop() == 0
    register("--no-probe", port=PORT)
    await_web(site, address, "active")


def test_the_command_gets_the_signal_after_the_drain(site, address, register):
    running = register(f"--ttl 1 -- {COMMAND}")
    running.await_said("runs")
    running.send(signal.SIGHUP)
    running.await_said("got SIGHUP")
    with connect_to_web(site, address) as client:
        running.send()
        running.send()  # As from timeout(1).
        site.await_backends(address, site.backends[0])
        # The renewals of another backend would let this one expire.
        with Registration(site, site.client, f"lbctl lb backend register lan {address} other "
                          "192.0.2.6:8080 --ttl 1") as other:
            time.sleep(2)
            assert other.stop() == 0
        await_web(site, address, "drain")
        assert exchange(client).backend == "b2" and "got SIGTERM" not in running.said()
    assert running.wait() == 7
    assert running.said().endswith("Note: Backend web is removed\ngot SIGTERM\n")
    await_web(site, address, None)


def test_the_drain_is_bounded(site, address, register):
    running = register("--drain-timeout 1 -- sleep 600")
    with connect_to_web(site, address):
        assert running.stop() == 0
    assert "isn't drained after --drain-timeout" in running.said()
    await_web(site, address, None)


def test_ctrl_c_drains_and_a_second_one_ends_the_wait(site, address, register):
    keyboard, terminal = pty.openpty()
    running = register(f"--drain-timeout 3600 -- {COMMAND}", stdin=terminal,
                       preexec_fn=lambda: (signal.signal(signal.SIGINT, signal.SIG_DFL),
                                           os.close(os.open(os.ttyname(0), os.O_RDWR))))
    running.await_said("runs")
    with connect_to_web(site, address):
        os.write(keyboard, b"\x03")
        await_web(site, address, "drain")
        time.sleep(0.6)
        assert "got" not in running.said()
        os.write(keyboard, b"\x03")
        assert running.wait() == 7 and running.said().endswith("removed\ngot SIGINT\n")
    os.close(keyboard)
    os.close(terminal)


def test_a_closed_output_does_not_end_the_drain(site, address, register):
    running = register(stderr=subprocess.PIPE)
    running.process.stderr.close()
    await_web(site, address, "active")
    assert running.stop() == 0
    await_web(site, address, None)


@pytest.mark.parametrize("command, code", [
    ("true", 0), ("sh -c 'exit 42'", 42), ("sh -c 'kill -KILL $$'", 137), ("./absent", 127),
    ("/", 126), ("""sh -c 'test "$0 $1" = "--ttl a  b"' --ttl 'a  b'""", 0)])
def test_the_end_of_the_command(site, address, register, command, code):
    assert register(f"-- {command}").wait() == code
    assert list(read_backends(site, address)) == ["b1"]


def test_a_restart_after_a_kill_in_the_drain(site, address, register):
    killed = register(f"--ttl 600 -- {COMMAND}")
    killed.await_said("runs")
    with connect_to_web(site, address):
        killed.send()
        await_web(site, address, "drain")
        killed.send(signal.SIGKILL)
        killed.await_said("got SIGTERM")
    register().await_said("Warning: Backend web was left drained")
    await_web(site, address, "active")


def test_a_start_drains_a_dead_predecessor_and_enables_no_disabled_one(site, address, register):
    assert register("--once", port=PORT).wait() == 0
    await_web(site, address, "active")
    killed = register(port=PORT)
    await_web(site, address, "drain")
    killed.send(signal.SIGKILL)
    change(site, "backend disable", address, "web")
    register().await_said("is disabled, and stays so")
    await_web(site, address, "off")


def test_a_vanished_backend_returns_as_it_was(site, address, register):
    def remove_and_read():
        time.sleep(0.8)  # Two renewals tell lbctl of the changes.
        n_before = running.said().count("had vanished")
        site.request("PATCH", f"networks/lan/load-balancers/{address}",
                     site.targets([read_backends(site, address)["b1"]], listen_port))
        wait_for("the return", lambda: running.said().count("had vanished") > n_before)
        web = site.request("GET", f"networks/lan/load-balancers/{address}/backends/web")
        return web["state"], web["weight"], web["ports"]

    running = register("--ttl 1 --weight 2")
    running.await_said("is active")
    change(site, "backend drain", address, "web")
    change(site, "backend weight", address, "web", "5")
    change(site, "port set", address, "udp:80", "target_backend=b1")
    listen_port = "80"
    assert remove_and_read() == ("drain", 5, ["tcp:80"])
    listen_port = "81"
    assert remove_and_read() == ("drain", 5, ["tcp:81", "udp:81"])


def test_a_successor_with_the_same_name_outlives_the_drain(site, address, register):
    old = register("--ttl 1")
    old.await_said("is active")
    new = register("--ttl 1")
    new.await_said("is active")
    with connect_to_web(site, address):
        old.send()
        await_web(site, address, "drain")
        time.sleep(0.8)  # Two renewals tell the successor of the drain.
    assert old.wait() == 0
    new.await_said("had vanished")
    await_web(site, address, "active")


def test_a_stop_leaves_the_backend_to_a_successor_elsewhere(site, address, register):
    old = register("--ttl 600")
    with connect_to_web(site, address), Server(site.backends[1], PORT):
        old.send()
        await_web(site, address, "drain")
        register("--ttl 600", port=PORT).await_said("is active")
        assert old.wait() == 0 and "left to that server. If it stays drained" in old.said()
    web = read_backends(site, address)["web"]
    assert (web["state"], web["target_port"]) == ("active", str(PORT))


def test_a_second_start_by_mistake_removes_nothing(site, address, register):
    register("--ttl 600").await_said("is active")
    assert register("--ttl 600 -- false").wait() == 1
    assert read_backends(site, address)["web"]["state"] == "active"


def test_a_stop_drains_a_backend_that_was_just_enabled(site, address, register):
    running = register("--ttl 600 --drain-timeout 600", port=PORT)
    await_web(site, address, "drain")
    change(site, "backend disable", address, "web")
    with Server(site.backends[1], PORT):
        running.await_said("is disabled")
        change(site, "backend enable", address, "web")
        with connect_to_web(site, address):
            running.send()
            await_web(site, address, "drain")
        assert running.wait() == 0


def test_the_command_inherits_no_socket(register):
    running = register("-- ls -l /proc/self/fd")
    assert running.wait() == 0 and " 2 -> " in running.said() and "socket" not in running.said()


def test_the_daemon_is_away(site, address, register):
    with without_daemon(site):
        running = register(f"--ttl 1 -- {COMMAND}")
        running.await_said("runs")
        assert register().stop() in (0, -signal.SIGTERM)
        assert register("--once").wait() == 3
        time.sleep(0.3)
        assert running.said().count("Warning") == 1
    await_web(site, address, "active")
    with without_daemon(site):
        running.send()
        running.await_said("is draining")
        time.sleep(0.3)
        assert "got" not in running.said()
    assert running.wait() == 7
    await_web(site, address, None)


def test_a_failed_drain_is_told_after_failed_renewals(site, register):
    running = register("--ttl 1 --drain-timeout 600")
    running.await_said("is active")
    with without_daemon(site):
        running.await_said("needs another attempt")
        running.send()
        running.await_said("gets new clients until its drain is stored")
    assert running.wait() == 0


def test_a_removal_that_fails_is_an_error(site, address, register):
    running = register("--drain-timeout 1")
    running.await_said("is active")
    with without_daemon(site):
        assert running.stop() == 3
    assert "may not be removed until its lease expires" in running.said()


def test_only_the_first_refusal_ends_the_command(site, address, register):
    running = register(f"--ttl 1 -- {COMMAND}")
    running.await_said("is active")
    site.delete(address)
    running.await_said("not found")
    assert register("-- touch started").wait() == 1
    assert not pathlib.Path(site.lab.folder, "started").exists()
    with without_daemon(site):
        late = register(f"--ttl 1 -- {COMMAND}")
        late.await_said("runs")
    assert late.wait() == 1 and "got SIGTERM" in late.said()
    site.create(site.backends[:1], address=address)
    await_web(site, address, "active")
    assert "got" not in running.said()
