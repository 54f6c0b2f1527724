"""What traffic.balance=single and traffic.affinity_timeout promise: rules 11 and 12."""
import collections
import contextlib
import dataclasses

from clients import TIMEOUT_S
from peers import connect, exchange

Writer = collections.namedtuple("Writer", "backend socket")


def list_backends(attempts, record, protocol, client=None):
    return {each.answer.backend for each in attempts
            if each.record is record and each.protocol == protocol and each.answer and
            client in (None, each.client)} - {"stranger"}


class Methods:
    def __init__(self, network):
        self.network = network
        self.writers = {}  # By a record's number: an open connection from before the step.
        self.before = []  # The last attempts before the step, if nothing was broken.
        self.n_moves = 0  # At that time.

    def close_writers(self):
        while self.writers:
            self.writers.popitem()[1].socket.close()

    def records(self, method):
        return [record for record in self.network.records.values() if record.method == method]

    def end_step(self, attempts, n_moves):
        network = self.network
        self.before = [] if network.model.broken else attempts
        self.n_moves = n_moves
        self.close_writers()
        for record in self.records("single"):
            if not (network.able_nodes(record) and list_backends(attempts, record, "tcp")):
                continue
            # New connections have their own rule.
            with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
                opened = stack.enter_context(connect(network.clients[0], record.address,
                                                     record.listen_port, timeout_s=TIMEOUT_S))
                self.writers[record.number] = Writer(exchange(opened).backend, opened)
                stack.pop_all()

    def find_second_writer(self, attempts):
        """Returns the complaint that no time for a recovery excuses, or None."""
        for record in self.records("single"):
            writer = self.writers.get(record.number)
            if writer and (others := list_backends(attempts, record, "tcp") - {writer.backend}):
                with self.writers.pop(record.number).socket, contextlib.suppress(OSError):
                    if exchange(writer.socket).backend != "stranger":
                        return (f"{writer.backend} still serves a connection of {record.address}, "
                                f"after {' and '.join(sorted(others))} got a new one")
        return None

    def find_kept_backend(self, record, client):
        """Returns a set with the backend that CLIENT must keep through this step's edit, if any."""
        def without_states(version):
            return dataclasses.replace(version, resting=(), heavy=())

        return {each.answer.backend for each in self.before
                if each.client is client and each.answer and each.record != record and
                without_states(each.record) == without_states(record)
                } & set(record.active) - set(record.backups)

    def judge(self, attempts, n_moves):
        """Returns the complaints of one round."""
        network = self.network
        cases = [(record, None, set()) for record in self.records("single")]
        if not network.layout.has_whole_routes:  # There a client meets several nodes.
            cases += [(record, client,
                       self.find_kept_backend(record, client) if n_moves == self.n_moves else set())
                      for record in self.records("affinity") for client in network.clients]
        return [f"{record.address} has sent {client or 'its clients'} to {sorted(seen)}"
                for record, client, kept in cases if network.able_nodes(record)
                for protocol in record.protocols
                if len(seen := kept | list_backends(attempts, record, protocol, client)) > 1]
