"""Nodes of contrib/lab with host names. The daemon of each has its own /etc/hosts and resolv.conf
in a mount namespace, and a name server on the loopback interface of its network namespace."""
import socket
import struct
import threading

from lab import Node

TYPE_A = 1
SERVER_FAILURE = 2
NO_SUCH_NAME = 3

WITH_OWN_FILES = """
for file in hosts host.conf resolv.conf nsswitch.conf; do
    mount --bind "$0/$file" "/etc/$file" || exit
done
exec "$@"
"""


class Zone:
    """What all name servers answer. STATE is "working", "failing" or "silent"."""

    def __init__(self):
        self.addresses = {}
        self.state = "working"

    def answer(self, query):
        labels, end = [], 12
        while query[end]:
            labels.append(query[end + 1:end + 1 + query[end]].decode())
            end += 1 + query[end]
        address = self.addresses.get(".".join(labels))
        code = SERVER_FAILURE if self.state == "failing" else 0 if address else NO_SUCH_NAME
        record = b""
        if code == 0 and query[end + 2] == TYPE_A:
            record = struct.pack("!HHHIH", 0xc00c, TYPE_A, 1, 0, 4) + socket.inet_aton(address)
        header = struct.pack("!HHHHH", 0x8180 | code, 1, bool(record), 0, 0)
        return query[:2] + header + query[12:end + 5] + record

    def serve(self, server):
        while True:
            query, client = server.recvfrom(512)
            if self.state != "silent":
                server.sendto(self.answer(query), client)


class NamedNode(Node):
    def __init__(self, lab, zone, name, number):
        super().__init__(lab, name, number)
        self.host_name = f"{name}.test"
        self.state = lab.folder / name
        zone.addresses[self.host_name] = self.ipv4
        server = self.make_socket("127.0.0.1", socket.SOCK_DGRAM)
        server.bind(("127.0.0.1", 53))
        threading.Thread(target=zone.serve, args=(server,), daemon=True).start()

        self.etc = lab.folder / f"{name}-etc"
        self.etc.mkdir()
        self.set_hosts()
        (self.etc / "host.conf").write_text("multi on\n")
        (self.etc / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files dns\n")
        # A look-up at a silent server then lasts longer than any wait of a test.
        (self.etc / "resolv.conf").write_text(
            "nameserver 127.0.0.1\n" * 3 + "options timeout:30 attempts:5\n")
        self.wrapper = ("unshare", "--mount", "sh", "-c", WITH_OWN_FILES, self.etc)
        self.store.command = (*self.wrapper, *self.store.command)

    def set_hosts(self, *lines):
        (self.etc / "hosts").write_text("\n".join(("127.0.0.1 localhost", *lines, "")))

    def try_lbctl(self, *arguments):
        return self.attempt(*self.wrapper, self.lab.build / "lbctl", "--socket", self.socket,
                            *arguments)

    def has_logged(self, words):
        return words in self.store.log.read_text()
