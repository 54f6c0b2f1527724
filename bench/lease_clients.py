"""The clients of the part leases. Each has one connection, and one request at a time."""
import abc
import asyncio
import dataclasses
import json
import struct

TTL = 10
BALANCERS = "/2.0/networks/more/load-balancers"


class Refusal(Exception):
    """The server has answered with an error, or has ended the request."""


# What a client can get past by connecting to another node.
ERRORS = (Refusal, OSError, EOFError, asyncio.TimeoutError)


@dataclasses.dataclass(frozen=True)
class Entry:
    """A backend of a load balancer; for etcd, a key below a prefix."""

    group: int
    number: int

    def value(self) -> bytes:
        return json.dumps({"target_address": f"172.16.0.{self.number + 2}", "target_port": "8080",
                           "ttl": TTL}).encode()


def address_of(group: int) -> str:
    return f"10.200.{group // 250}.{group % 250 + 1}"


class Client(abc.ABC):
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer

    def close(self) -> None:
        self.writer.close()

    @abc.abstractmethod
    async def make_group(self, group: int) -> None:
        """Prepares for the entries of GROUP."""

    @abc.abstractmethod
    async def delete_group(self, group: int) -> None:
        """Deletes what wouldn't expire by itself."""

    @abc.abstractmethod
    async def register(self, entry: Entry) -> None:
        """Adds ENTRY with a lease."""

    @abc.abstractmethod
    async def renew(self, entry: Entry) -> bool:
        """False: the lease had expired. The entry is then registered again."""

    @abc.abstractmethod
    async def count(self, group: int) -> int:
        """Counts the entries of GROUP in a linearizable read."""


class LbstateClient(Client):
    """HTTP/1.1 on the Unix socket."""

    async def call(self, method: str, path: str, body: bytes = b"") -> tuple[int, bytes]:
        self.writer.write(f"{method} {path} HTTP/1.1\r\nHost: lbstate\r\n"
                          f"Content-Length: {len(body)}\r\n\r\n".encode() + body)
        head = await self.reader.readuntil(b"\r\n\r\n")
        length = head.partition(b"\r\nContent-Length: ")[2].partition(b"\r\n")[0]
        answer = await self.reader.readexactly(int(length or 0))
        status = int(head.split()[1])
        if status >= 300:
            raise Refusal(f"{method} {path}: {answer.decode().strip()}")
        return status, answer

    async def make_group(self, group: int) -> None:
        await self.call("POST", BALANCERS, json.dumps({
            "listen_address": address_of(group),
            "ports": [{"protocol": "tcp", "listen_port": "80"}]}).encode())

    async def delete_group(self, group: int) -> None:
        await self.call("DELETE", f"{BALANCERS}/{address_of(group)}")

    async def register(self, entry: Entry) -> None:
        await self.renew(entry)

    async def renew(self, entry: Entry) -> bool:
        path = f"{BALANCERS}/{address_of(entry.group)}/backends/b{entry.number}"
        return (await self.call("PUT", path, entry.value()))[0] == 200

    async def count(self, group: int) -> int:
        _, record = await self.call("GET", f"{BALANCERS}/{address_of(group)}")
        return len(json.loads(record)["backends"])


# -- etcd ----------------------------------------------------------------------

DATA, HEADERS, RESET, SETTINGS, PING, GO_AWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
WINDOW = 1 << 30  # More than a client ever receives.


def varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def encode(fields: dict[int, int | bytes]) -> bytes:
    """A message of protocol buffers."""
    return b"".join(varint(field << 3) + varint(value) if isinstance(value, int)
                    else varint(field << 3 | 2) + varint(len(value)) + value
                    for field, value in fields.items())


def read_number(message: bytes, wanted: int) -> int:
    """Returns the field WANTED of MESSAGE, which has only numbers and strings; 0 if it lacks it."""
    rest = iter(message)

    def take() -> int:
        byte = next(rest)
        return byte if byte < 128 else byte & 127 | take() << 7

    for key in rest:  # The fields' numbers are below 16, so a key is one byte.
        value = take()
        if key == wanted << 3:
            return value
        for _ in range(value if key & 7 == 2 else 0):
            next(rest)
    return 0


class EtcdClient(Client):
    """gRPC, with as much of HTTP/2 as load_etcd.c. As in etcd's own client, the renewals are the
    messages of one stream of LeaseKeepAlive, which stays open."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(reader, writer)
        self.next_stream = 1
        self.renewals = 0  # Their stream.
        self.writer.write(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                          + self.frame(SETTINGS, 0, 0, struct.pack(">HI", 4, WINDOW))
                          + self.frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW)))

    @staticmethod
    def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
        return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload

    def open_stream(self, method: str) -> int:
        path = f"/etcdserverpb.{method}".encode()
        stream, self.next_stream = self.next_stream, self.next_stream + 2
        self.writer.write(self.frame(
            HEADERS, END_HEADERS, stream,
            b"\x83\x86\x01\x04etcd\x04" + bytes([len(path)]) + path
            + b"\x0f\x10\x10application/grpc\x00\x02te\x08trailers"))
        return stream

    async def exchange(self, stream: int, fields: dict[int, int | bytes], flags: int = 0) -> bytes:
        """Sends a message, and returns the next one of STREAM. An error comes without a message."""
        message = encode(fields)
        self.writer.write(self.frame(DATA, flags, stream,
                                     struct.pack(">BI", 0, len(message)) + message))
        while True:
            size_and_kind, flags, of = struct.unpack(">IBI", await self.reader.readexactly(9))
            kind = size_and_kind & 255
            payload = await self.reader.readexactly(size_and_kind >> 8)
            if kind in (SETTINGS, PING) and not flags & ACK:
                self.writer.write(self.frame(kind, ACK, 0, payload if kind == PING else b""))
            elif kind == DATA and of == stream:
                return payload[5:]
            elif kind == GO_AWAY or of == stream and (kind == RESET or flags & END_STREAM):
                raise Refusal("etcd refused the request; its log may say why")

    async def call(self, method: str, fields: dict[int, int | bytes]) -> bytes:
        return await self.exchange(self.open_stream(method), fields, END_STREAM)

    @staticmethod
    def lease_of(entry: Entry) -> int:
        return (entry.group << 8 | entry.number) + 1

    async def make_group(self, group: int) -> None:
        """A prefix needs nothing."""

    async def delete_group(self, group: int) -> None:
        """All keys expire."""

    async def register(self, entry: Entry) -> None:
        key = f"{address_of(entry.group)}/b{entry.number}".encode()
        await self.call("Lease/LeaseGrant", {1: TTL, 2: self.lease_of(entry)})
        await self.call("KV/Put", {1: key, 2: entry.value(), 3: self.lease_of(entry)})

    async def renew(self, entry: Entry) -> bool:
        self.renewals = self.renewals or self.open_stream("Lease/LeaseKeepAlive")
        ttl = read_number(await self.exchange(self.renewals, {1: self.lease_of(entry)}), 3)
        if ttl == 0:
            await self.register(entry)
        return ttl > 0

    async def count(self, group: int) -> int:
        prefix = address_of(group).encode()
        only_count = {9: 1}
        return read_number(
            await self.call("KV/Range", {1: prefix + b"/", 2: prefix + b"0", **only_count}), 4)


async def connect(server: str) -> Client:
    """SERVER is the socket of lbstate, or the address of etcd."""
    if "/" in server:
        return LbstateClient(*await asyncio.open_unix_connection(server))
    host, port = server.split(":")
    return EtcdClient(*await asyncio.open_connection(host, int(port)))
