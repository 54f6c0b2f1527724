"""Docker's published ports: a check notices a dead program, and idle connections survive a move."""
import contextlib
import time

import pytest

from lab import wait_for
from machine_site import blocks

CHECK = "healthcheck=true healthcheck.interval=1 healthcheck.failure_count=2"
SERVER = """import socket, sys
listener = socket.create_server(("", 80))
while True:
    try:
        with listener.accept()[0] as connection:
            connection.send(sys.argv[1].encode())
    except OSError:
        pass
"""
# Floating addresses, with the checked port and where Docker publishes it. Clients use port 80.
FLOATING = {"192.0.2.81": (80, None), "192.0.2.82": (8002, "{own}:"), "192.0.2.83": (8003, "")}
BALANCER = "192.0.2.80"
ECHO = """import socketserver
class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        while data := self.request.recv(1):
            self.request.send(data)
socketserver.ThreadingTCPServer(("", 80), Echo).serve_forever()
"""
PROBED_S = 20  # By then a probe has come, and a flow that its answer has closed is gone.


def start_container(machine):
    """It runs the machine's own programs, and outlives its server."""
    ports = [f"{address}:80" for address in FLOATING] + [
        f"{place}{port}" for port, place in FLOATING.values() if place is not None]
    options = " ".join(f"-p {port}:80" for port in ports).format(own=machine.host.ipv4)
    (rule,), *_ = blocks("how-to/firewalls.md", "Docker")
    machine.write("/usr/local/server.py", SERVER)
    machine.run(f"""sysctl -w net.ipv4.ip_nonlocal_bind=1; systemctl start docker; {rule}
        cd /; tar -c bin lib* | docker import - empty
        docker run -d --name web --stop-signal KILL {options} -v /usr:/usr:ro empty sleep 1d""")
    start_server(machine)


def start_server(machine):
    machine.run("docker exec -d web sh -c "
                f"'echo $$ >/pid; exec python3 /usr/local/server.py {machine.name}'")


def stop_server(machine):
    machine.run("docker exec web sh -c 'kill $(cat /pid)'")


def ask(site, address):
    with site.client.make_socket(address) as connection:
        connection.settimeout(2)
        try:
            connection.connect((address, 80))
            return connection.recv(2).decode()
        except OSError as error:
            return repr(error)


def await_server(site, address, name):
    wait_for(f"{name} to serve {address}",
             lambda: all(ask(site, address) == name for _ in range(10)), pause_s=0.5)


@pytest.fixture(scope="module")
def pair(site):
    """n1 has held all addresses until its server ended."""
    n1, n2 = site.boot(2)
    site.install_packages()
    site.form_cluster()
    site.on_each(start_container)
    n1.run(f"""lbctl lb delete lan {BALANCER}
        lbctl lb create lan {BALANCER} --port tcp:80 {CHECK} traffic.prefer=n1 \
            --backend {n1.host.ipv4}:8002 --backend {n2.host.ipv4}:8002""")
    for address, (port, _) in FLOATING.items():
        n1.run(f"lbctl address create lan {address} {CHECK} healthcheck.port={port} "
               "traffic.ports=80 traffic.prefer=n1")
    for address in FLOATING:
        await_server(site, address, "n1")
    wait_for("n1 as a backend", lambda: ask(site, BALANCER) == "n1")
    stop_server(n1)
    return n1, n2


@pytest.mark.parametrize("address", [BALANCER, *FLOATING])
def test_clients_leave_the_dead_server(site, pair, address):
    await_server(site, address, "n2")


def test_standby_follows_its_container(site, pair):
    """Another container takes its address while it is stopped."""
    def await_refusal(address):
        wait_for(f"a refusal by {address}", lambda: f"Its service at {address} port 80 fails"
                 in n1.run("lbctl address info lan 192.0.2.81"), pause_s=0.5)

    n1, _ = pair
    await_refusal("172.17.0.2")
    before = site.holders()
    n1.run("docker stop web; docker run -d --stop-signal KILL -v /usr:/usr:ro empty sleep 1d")
    await_refusal(n1.host.ipv4)
    n1.run("docker start web")
    await_refusal("172.17.0.3")
    assert site.holders() == before
    start_server(n1)
    for address in FLOATING:
        await_server(site, address, "n1")
    n1.run("lbctl status --check --wait --timeout 60; lbctl address check lan 192.0.2.81")


def test_idle_connections_to_another_machines_container_survive_a_move(site, pair):
    def echoes(connection):
        connection.send(b"?")
        return connection.recv(1) == b"?"

    def connect():
        connection = stack.enter_context(site.client.make_socket(address))
        connection.settimeout(10)
        connection.connect((address, 80))
        assert echoes(connection)
        return connection

    n1, address = pair[0], "192.0.2.84"
    server, = site.boot(1)
    server.write("/usr/local/echo.py", ECHO)
    server.run("""systemctl start docker; cd /; tar -c bin lib* | docker import - empty
        docker run -d --stop-signal KILL -p 8000:80 -v /usr:/usr:ro \
            empty python3 /usr/local/echo.py""")
    wait_for("the container", lambda: [server.run("bash -c ': </dev/tcp/172.17.0.2/80'")])
    n1.run(f"lbctl lb create lan {address} --port tcp:80 --backend {server.host.ipv4}:8000")
    wait_for("the first move", lambda: [n1.run(f"lbctl lb move lan {address} n1")], pause_s=0.5)
    # The clients' answers to the probes come after those of the container's host.
    site.lab.switch.run("tc", "qdisc", "add", "dev", site.client.port, "root",
                        *"tbf rate 200kbit burst 200 latency 3s".split())
    with contextlib.ExitStack() as stack:
        connections = [connect() for _ in range(30)]
        n1.run(f"lbctl lb move lan {address} n2")
        time.sleep(PROBED_S)
        assert [echoes(each) for each in connections] == [True] * 30
