#!/usr/bin/env -S python3 -B
"""The first part of contrib/demo: a client fetches pages while the holder and then a backend die.

    contrib/lab/demo.py BUILD
"""
import collections
import concurrent.futures
import contextlib
import http.client
import signal
import sys
import textwrap
import time

from lab import Host, Node, Process, running_lab, wait_for

ADDRESS = "192.0.2.80"
COMMANDS = (
    "network create lan --type lan ipv4.routes=192.0.2.80/28",
    f"lb create lan {ADDRESS} --port tcp:80 --backend 192.0.2.4:8080 --backend 192.0.2.5:8080 "
    "healthcheck=true",
)
TIMEOUT_S = 10  # As real clients do, it repeats a SYN that got no answer.
INTERVAL_S = 0.02
ATTEMPT_S = 0.05
N_PAGES = 100
FAILURES_MAX = 3
WIDTH = 100


def say(text: str) -> None:
    print(f"\n== {text}", flush=True)


def show(text: str, line_end: str = "") -> None:
    """Folds the long lines of TEXT, and puts LINE_END at each fold."""
    for line in text.splitlines():
        indent = " " * (len(line) - len(line.lstrip()) + 4)
        parts = textwrap.wrap(line, WIDTH - len(line_end), subsequent_indent=indent,
                              break_on_hyphens=False)
        print(f"{line_end}\n".join(parts))


def fetch(client: Host, address: str = ADDRESS, port: int = 80) -> str | None:
    """Returns the page, which is the name of a backend."""
    connection = http.client.HTTPConnection(address, port, timeout=TIMEOUT_S)
    with client.entered(), contextlib.closing(connection):
        try:
            connection.request("GET", "/")
            return connection.getresponse().read().decode()
        except (OSError, http.client.HTTPException):
            return None


def open_session(client: Host) -> http.client.HTTPConnection:
    """Returns one TCP connection for many requests. It never connects again."""
    session = http.client.HTTPConnection(ADDRESS, timeout=TIMEOUT_S)
    session.auto_open = False
    with client.entered():
        session.connect()
    client.lab.cleanup.callback(session.close)
    return session


def use_session(session: http.client.HTTPConnection) -> None:
    """Fetches a page, and exits if the connection has ended."""
    try:
        session.request("GET", "/")
        page = session.getresponse().read().decode()
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"contrib/demo: the session has ended: {error}")
    print(f"the session from the client's port {session.sock.getsockname()[1]} gets a page "
          f"from {page}")


def measure_outage_s(client: Host, began: float) -> float:
    """Returns the time from BEGAN to the next connection. It doesn't wait for TCP's repetitions."""
    while time.monotonic() < began + TIMEOUT_S:
        with client.make_socket(ADDRESS) as attempt:
            attempt.settimeout(ATTEMPT_S)
            if attempt.connect_ex((ADDRESS, 80)) == 0:
                return time.monotonic() - began
    sys.exit(f"contrib/demo: {ADDRESS} accepts no connection for {TIMEOUT_S} s")


def start_web_server(host: Host) -> Process:
    folder = host.lab.folder / host.name
    folder.mkdir()
    (folder / "index.html").write_text(host.name)
    server = host.spawn("http", sys.executable, "-m", "http.server", "--protocol", "HTTP/1.1",
                        "--directory", folder, 8080)
    wait_for(f"the web server of {host}", lambda: fetch(host, host.ipv4, 8080))
    return server


def fetch_pages(client: Host, began: float) -> None:
    """Prints what the client has seen since BEGAN, and exits if a request has failed."""
    pages: collections.Counter[str] = collections.Counter()
    last = began
    longest_s = 0.0
    n_failed = 0
    while pages.total() < N_PAGES and n_failed < FAILURES_MAX:
        if not (page := fetch(client)):
            n_failed += 1
            continue
        now = time.monotonic()
        pages[page] += 1
        longest_s, last = max(longest_s, now - last), now
        time.sleep(INTERVAL_S)
    served = " and ".join(f"{n} pages from {name}" for name, n in sorted(pages.items()))
    show(f"{served}; failed requests: {n_failed}; longest pause: {longest_s * 1000:.0f} ms")
    if n_failed > 0:
        sys.exit(1)


def show_command(node: Node, command: str) -> int:
    """Returns the exit code of lbctl."""
    print(f"$ lbctl {command}")
    result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *command.split())
    show(result.stdout + result.stderr)
    return result.returncode


def kill_holder(holder: Node, client: Host) -> None:
    """Prints what new connections see of the holder's death."""
    holder.pull_cable()
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        outage_s = pool.submit(measure_outage_s, client, began)
        for daemon in (holder.traffic, holder.store):
            daemon.stop(signal.SIGKILL)
        fetch_pages(client, began)
    show(f"failover time: another node accepted connections after {outage_s.result() * 1000:.0f} "
         "ms. The client's pause is longer, because TCP repeats a lost SYN only after a second.")


def main(build: str) -> None:
    say("A simulated LAN: three nodes, a client, web servers b1 (192.0.2.4) and b2 (192.0.2.5)")
    with running_lab(build) as lab:
        nodes = lab.add_cluster(3)
        backends = [lab.add_host(f"b{i}", 3 + i) for i in (1, 2)]
        servers = [start_web_server(backend) for backend in backends]
        client = lab.add_host("client", 100)
        for command in COMMANDS:
            show(f"$ lbctl {command}", " \\")
            nodes[0].lbctl(*command.split())
        lab.await_serving()
        wait_for("the first page", lambda: fetch(client))

        say("The client opens a session: one TCP connection that stays open")
        session = open_session(client)
        use_session(session)

        say(f"The client also fetches http://{ADDRESS}/ over a new connection every "
            f"{INTERVAL_S * 1000:.0f} ms")
        fetch_pages(client, time.monotonic())

        say(f"b2 gets a wrong route to {ADDRESS} for a moment, and one command finds that")
        backends[1].ip(f"route add blackhole {ADDRESS}")
        if show_command(nodes[0], f"lb check lan {ADDRESS}") == 0:
            sys.exit("contrib/demo: the check has missed the fault")
        backends[1].ip(f"route delete blackhole {ADDRESS}")
        wait_for("a page from b2", lambda: fetch(client) == "b2")

        # The holder dies first. Its successor wouldn't know of a backend that has just died, and
        # the client's pause would be the sum of two faults.
        holder = lab.holder(ADDRESS, nodes[0])
        say(f"Killing {holder}, which holds {ADDRESS}: it loses its cable and both daemons")
        kill_holder(holder, client)

        say(f"The session has outlived {holder}")
        use_session(session)

        say("Killing the web server b1 with kill -9")
        servers[0].kill()
        servers[0].wait()
        fetch_pages(client, time.monotonic())
        show("A client that meets the dead server repeats its SYN after a second, and gets b2.")

        say("Some seconds later, the health checks have marked b1 as offline")
        survivor = next(node for node in nodes if node is not holder)
        wait_for("the offline backend", lambda: "Offline backends: 1" in survivor.lbctl("status"))
        show_command(survivor, "status")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: contrib/lab/demo.py BUILD")
    main(sys.argv[1])
