"""A subscriber of /1.0/events that stays connected as long as its member's process runs."""
import concurrent.futures
import contextlib
import json

from cluster import Failure, wait_for

WEBSOCKET = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
             "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}
TEXT, CLOSE, PING, PONG = 0x81, 0x88, 0x89, 0x8A


class Subscriber:
    def __init__(self, member, query=""):
        self.name = member.name
        self.process = member.process
        self.events = []
        self.ending = None  # The close code and the reason.
        self.stack = contextlib.ExitStack()
        response = self.stack.enter_context(
            member.send("GET", f"/1.0/events?type=lifecycle{query}", headers=WEBSOCKET))
        if response.status != 101:
            with self.stack:
                raise Failure(response.read())
        self.reader = concurrent.futures.ThreadPoolExecutor(1).submit(self.read, response.fp)

    def read(self, stream):
        with contextlib.suppress(Failure), self.stack:
            while len(head := stream.read(2)) == 2:
                kind, size = head
                data = stream.read(int.from_bytes(stream.read(2), "big") if size == 126 else size)
                if kind == TEXT:
                    self.events.append(json.loads(data)["metadata"])
                elif kind == PING:
                    stream.raw._sock.sendall(bytes([PONG, 0x80, 0, 0, 0, 0]))  # It may have TLS.
                elif kind == CLOSE:
                    self.ending = int.from_bytes(data[:2], "big"), data[2:].decode()
                    break

    def names(self, action):
        """Returns the names of the records that had an event with ACTION, in order."""
        return [event["source"].rsplit("/", 1)[1] for event in list(self.events)
                if event["action"] == action]

    def check_connected(self):
        if self.reader.done():
            self.reader.result()
            raise AssertionError(f"the subscriber on {self.name} was disconnected: {self.ending}")

    def await_events(self, action, names):
        wait_for(f"{action} of {names[-1:]} on {self.name}",
                 lambda: set(names) <= set(self.names(action)) or self.check_connected())
        self.check_connected()
