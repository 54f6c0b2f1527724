"""Connections to direct load balancers that stay open from step to step."""
import collections
import contextlib
import fcntl
import struct
import termios
import threading

from peers import connect, exchange, start_thread

N_CONNECTIONS = 6  # That each record gets in a step.
SHARING_S = 1.5  # The nodes tell each other of new flows.
BUSY_PERIOD_S = 0.05
# Single bytes take much room: about 900 fill a socket's buffer, which then refuses the question.
QUEUED_MAX = 100

Connection = collections.namedtuple("Connection", "number client backend socket is_busy")


def count_queued(opened):
    """Returns how many bytes the other end hasn't acknowledged."""
    return struct.unpack("i", fcntl.ioctl(opened, termios.TIOCOUTQ, bytes(4)))[0]


class Lasting:
    def __init__(self, network):
        self.network = network
        self.connections = []
        self.lock = threading.Lock()  # No socket is closed while the thread sends.
        self.is_over = threading.Event()
        network.lab.cleanup.callback(self.keep, lambda _: False)
        network.lab.cleanup.callback(start_thread(self.keep_busy).join)
        network.lab.cleanup.callback(self.is_over.set)

    def keep(self, is_kept):
        with self.lock:
            for each in self.connections:
                if not is_kept(each):
                    each.socket.close()
            self.connections = [each for each in self.connections if each.socket.fileno() != -1]

    def keep_busy(self):
        """Half of the connections send all the time, so they meet each state of a change. They
        send a line without an end, which needs no answer. One that is reset stays broken."""
        while not self.is_over.wait(BUSY_PERIOD_S):
            with self.lock:
                for each in self.connections:
                    if each.is_busy and count_queued(each.socket) < QUEUED_MAX:
                        with contextlib.suppress(OSError):
                            each.socket.send(b"?")

    def must_survive(self, connection):
        network, model, backend = self.network, self.network.model, connection.backend
        record = network.records.get(connection.number)
        if not record or not record.is_direct or backend not in record.enabled:
            return False
        # The key asks each node to end the connections of a backend that it doesn't use.
        if record.closes_offline and (backend in record.backups or not all(
                model.reaches(node, record, backend) for node in network.layout.nodes)):
            return False
        nodes = network.able_nodes(record) or model.able_stand_ins(network.companions(record))
        shares_route = network.layout.has_whole_routes and not all(
            each.is_direct for each in network.records.values() if each.family == record.family)
        if (nodes and record.is_routed and record.is_checked and model.majority() and
                not shares_route):
            nodes = model.reach_most(nodes, record)
        return bool(nodes) and all(model.reaches(node, record, backend) for node in nodes)

    def check(self):
        """Returns a complaint for each connection that is lost although it must survive."""
        self.keep(self.must_survive)
        complaints = []
        for each in self.connections:
            try:
                exchange(each.socket)
            except OSError as error:
                complaints.append(
                    f"the open connection from port {each.socket.getsockname()[1]} of "
                    f"{each.client} over {self.network.records[each.number].address} to "
                    f"{each.backend} is lost: {error.strerror or error}")
                if isinstance(error, TimeoutError):
                    break
        return complaints

    def open_more(self):
        """Returns the seconds for which the new connections must age before the next step."""
        network = self.network
        records = [record for record in network.records.values()
                   if record.is_direct and network.able_nodes(record)]
        for record in records:
            for i in range(N_CONNECTIONS):
                client = network.clients[i % len(network.clients)]
                try:
                    opened = connect(client, record.address, record.listen_port)
                except OSError:  # New connections have their own rule.
                    break
                try:
                    self.connections.append(Connection(
                        record.number, client, exchange(opened).backend, opened, i % 2 == 0))
                except OSError:
                    opened.close()
        return SHARING_S if records else 0
