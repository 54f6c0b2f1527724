"""A client of /2.0/watch, and records for it to follow."""
import json
import socket

from cluster import LIMIT_S

LIST = "/1.0/networks/ovn0/load-balancers"


class Watch:
    """One stream. It checks the order of each line that it reads."""

    def __init__(self, member, query=""):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(LIMIT_S)
        self.socket.connect(member.socket)
        self.socket.sendall(f"GET /2.0/watch?{query} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        self.input = self.socket.makefile("rb")
        self.status = int(self.input.readline().split()[1])
        self.headers = {}
        while line := self.input.readline().decode().strip():
            name, value = line.split(": ", 1)
            self.headers[name] = value
        self.revision = 0
        self.records = {}
        if self.status != 200:
            self.problem = json.loads(self.input.readline())
            self.close()

    def close(self):
        self.input.close()
        self.socket.close()

    def read(self):
        """Returns the next line, or None at the end of the stream."""
        text = self.input.readline()
        if not text.endswith(b"\n"):
            return None
        line = json.loads(text)
        assert line["revision"] >= self.revision, (self.revision, line)
        self.revision = line["revision"]
        key = tuple(line.get(field) for field in ("kind", "project", "network", "name"))
        if line["type"] == "reset":
            self.records.clear()
        elif line["type"] == "delete":
            self.records.pop(key, None)
        elif line["type"] != "progress":
            assert line["type"] == "update" or key not in self.records, line
            self.records[key] = line["record"]
        return line

    def until(self, revision):
        """Returns the lines before a progress line with at least REVISION, without other ones."""
        lines = []
        while True:
            line = self.read()
            assert line, f"the stream ended at revision {self.revision}"
            if line["type"] != "progress":
                lines.append(line)
            elif line["revision"] >= revision:
                return lines

    def until_end(self):
        while self.read():
            pass

    def descriptions(self):
        return {key[3]: record["description"] for key, record in self.records.items()
                if key[0] == "load-balancer"}


def write(member, method, target, body=None):
    """Returns the revision of a write."""
    with member.send(method, target, body) as response:
        text = response.read()
        assert response.status < 300, (method, target, response.status, text[:500])
        return int(response.getheader("Lbstate-Revision"))


def add_network(member, name="ovn0", project="default"):
    config = {"network": "UPLINK", "ipv4.address": "10.10.10.1/24", "ipv4.nat": "true",
              "ipv6.address": "none"}
    return write(member, "POST", f"/1.0/networks?project={project}",
                 {"name": name, "type": "ovn", "config": config})


def add_uplink_and_network(member):
    config = {"parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": "198.18.0.0/15",
              "ipv4.ovn.ranges": "192.0.2.100-192.0.2.254"}
    write(member, "POST", "/1.0/networks", {"name": "UPLINK", "type": "physical", "config": config})
    return add_network(member)


def address(i):
    return f"198.18.{i // 250}.{i % 250 + 1}"


def create(member, i, size=0):
    return write(member, "POST", LIST, {"listen_address": address(i), "description": str(i),
                                        "config": {"user.padding": "x" * size}})


def stored_descriptions(member):
    return {lb["listen_address"]: lb["description"] for lb in member.get(LIST + "?recursion=1")}


def metric(member, name):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return float(next(line for line in lines if line.startswith(name + " ")).split()[1])


def summary(lines):
    return [(line["revision"], line["type"], line.get("kind"), line.get("name")) for line in lines]
