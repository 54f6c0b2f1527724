"""Connections to direct load balancers that stay open from step to step."""
import collections
import time

from peers import connect, exchange

N_CONNECTIONS = 6  # That each record gets in a step.
SHARING_S = 1.5  # The nodes tell each other of new flows.

Connection = collections.namedtuple("Connection", "number client backend socket")


class Lasting:
    def __init__(self, network):
        self.network = network
        self.connections = []
        network.lab.cleanup.callback(self.keep, lambda _: False)

    def keep(self, is_kept):
        for each in self.connections:
            if not is_kept(each):
                each.socket.close()
        self.connections = [each for each in self.connections if each.socket.fileno() != -1]

    def must_survive(self, connection):
        record = self.network.records.get(connection.number)
        if not record or not record.is_direct or record.closes_offline:
            return False
        return (connection.backend in record.backends and
                (connection.backend, "off") not in record.resting and
                any(self.network.model.reaches(node, record, connection.backend)
                    for node in self.network.able_nodes(record)))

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
        network = self.network
        records = [record for record in network.records.values()
                   if record.is_direct and network.able_nodes(record)]
        for record in records:
            for i in range(N_CONNECTIONS):
                client = network.clients[i % len(network.clients)]
                try:
                    socket = connect(client, record.address, record.listen_port)
                except OSError:  # New connections have their own rule.
                    break
                try:
                    self.connections.append(
                        Connection(record.number, client, exchange(socket).backend, socket))
                except OSError:
                    socket.close()
        if records:
            time.sleep(SHARING_S)
