"""Connections with NAT that stay open from step to step, and rule 13."""
import contextlib
import dataclasses
import enum
import itertools
import re
import socket
import time

from clients import LOSSY_TIMEOUT_S
from lab import LIMIT_S
from lasting import Lasting
from layout import IDLE_TIMEOUT_S, Record
from model import Model
from peers import connect, read_answer

N_CONNECTIONS = 4  # That each record gets in a step.
COPIED_S = 2  # No move loses a connection that is older.
TELLING_S = 3  # For both ends to learn of an end, after the other rules have begun to hold.
TIMEOUT_MARGIN_S = 5
PATIENCE_S = LIMIT_S + 10  # After a long fault, TCP repeats a segment every two minutes.
TCP_ESTABLISHED = 1
ANSWERED, RESET, HANGS = "answered", "reset", "hangs"
# Faults that can keep copies from a node, or take them from it.
CUTTING = {"cable", "dead-port", "dead-switch", "lost-packets", "kill", "stop", "freeze", "restart",
           "reboot", "lost-majority"}


class Allowed(enum.Flag):
    """The exceptions of the rule. None allows a client to hang."""

    NOTHING = 0
    END = enum.auto()
    UNTOLD_CLIENT = enum.auto()  # It learns of the end only when it sends.
    UNTOLD_BACKEND = enum.auto()
    ALL = END | UNTOLD_CLIENT | UNTOLD_BACKEND


@dataclasses.dataclass(eq=False)
class Connection:
    record: Record  # As it was at the beginning.
    client: object
    backend: str
    socket: object
    accepted: object  # The backend's socket. Its server closes it when it learns of the end.
    is_busy: bool
    opened: float  # Times of the wall clock.
    answered: float
    allowed: Allowed = Allowed.NOTHING  # By the steps since the last answer.

    def has_client_learned(self):
        return self.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] != TCP_ESTABLISHED

    def has_backend_learned(self):
        return self.accepted.fileno() == -1


@dataclasses.dataclass(frozen=True)
class Step:
    """What a step has meant for one record."""

    kind: str
    earlier: tuple  # The kinds of the faults that have lasted through it.
    model: Model
    record: Record
    nodes: list  # That could serve it.
    has_moved: bool
    holder: str = None  # If a majority knows it.


def ends_unused(record):
    return record.closes_offline or record.method == "single"


def is_same_service(old, new):
    """Whether no edit has changed what an open connection depends on."""
    return "tcp" in new.protocols and not new.is_direct and old.source == new.source


def reaches_open(model, nodes, record, backend):
    """A closed port doesn't concern the connections that its server has accepted."""
    model = Model(model.layout, {fact for fact in model.broken if fact[0] != "server"})
    return all(model.reaches(node, record, backend) for node in nodes)


def may_be_unused(step, backend):
    """Whether a node may take the backend for offline, or prefer another one."""
    model, record = step.model, step.record
    running = [node for node in model.layout.nodes if model.works("lbtrafficd", node)]
    return (backend in record.backups or not model.works("lossy") or
            (record.method == "single" and backend not in record.active) or
            not all(model.reaches(node, record, backend) for node in running))


def find_allowed(step, opened, backend, silent_s):
    """Returns what STEP allows for a connection to BACKEND of the record OPENED."""
    model, record, layout = step.model, step.record, step.model.layout
    kinds = {step.kind, *step.earlier}
    passed = [step.holder] if step.holder and not step.has_moved else step.nodes or layout.nodes
    if (not is_same_service(opened, record) or
            not model.works("owner", record.number) or
            (record.is_routed and len(layout.nodes) > 1) or
            not reaches_open(model, passed, record, backend) or
            (step.has_moved and CUTTING.intersection(step.earlier)) or
            ("reboot" in kinds and (not step.nodes or backend in layout.published)) or
            (step.kind == "flush" and (record.seen_source == "node" or backend in layout.nodes))):
        return Allowed.ALL
    is_ended = (backend not in record.enabled or
                (ends_unused(record) and may_be_unused(step, backend)) or
                (record.has_idle_timeout and silent_s > IDLE_TIMEOUT_S - TIMEOUT_MARGIN_S))
    is_left = step.has_moved and record.seen_source == "node"
    if not (is_ended or is_left):
        return Allowed.NOTHING
    if not step.nodes or not model.works("lossy"):
        return Allowed.ALL
    if all(fact[0] in ("server", "evacuated") for fact in model.broken) and step.kind != "restart":
        return Allowed.END
    return Allowed.ALL if is_ended else Allowed.END | Allowed.UNTOLD_BACKEND


def find_complaint(allowed, has_client_learned, has_backend_learned, outcome):
    """The flags tell which ends knew of an end before the client's question. OUTCOME is that of
    the question."""
    if outcome == HANGS:
        return "hangs"
    if outcome == ANSWERED:
        return None
    if Allowed.END not in allowed:
        return "is lost"
    untold = [name for name, has_learned, excuse in (
        ("client", has_client_learned, Allowed.UNTOLD_CLIENT),
        ("backend", has_backend_learned, Allowed.UNTOLD_BACKEND))
        if not has_learned and excuse not in allowed]
    return f"has ended without a word to its {' and its '.join(untold)}" if untold else None


class LastingNat(Lasting):
    def __init__(self, network, judge):
        super().__init__(network)
        self.judge = judge
        self.names = itertools.count()
        self.seen_moves = []

    def keep(self, is_kept):
        """A backend that hasn't learned of the end would keep a thread for good."""
        dropped = [each for each in self.connections if not is_kept(each)]
        super().keep(lambda each: each not in dropped)
        for each in dropped:
            with contextlib.suppress(OSError):
                each.accepted.shutdown(socket.SHUT_RD)

    def find_nodes(self, record):
        network = self.network
        return network.able_nodes(record) or network.model.able_stand_ins(
            network.companions(record))

    def review(self, kind, earlier):
        """Adds what the step allows to each connection."""
        network = self.network
        self.judge.find_moves()
        moves = self.judge.list_moves()
        moved = {move.address for move in moves
                 if moves.count(move) > self.seen_moves.count(move)}
        self.seen_moves = moves
        for each in self.connections:
            record = network.records[each.record.number]
            step = Step(kind, earlier, network.model, record, self.find_nodes(record),
                        record.address in moved,
                        network.holders.get(record.address) if network.model.majority() else None)
            each.allowed |= find_allowed(step, each.record, each.backend,
                                         time.time() - each.answered)
            # With `single`, the holder may have had reasons to switch that the model doesn't know.
            if record.method == "single" and any(
                    attempt.record is record and attempt.protocol == "tcp" and attempt.answer and
                    attempt.answer.backend != each.backend for attempt in self.judge.attempts):
                each.allowed |= Allowed.END if not network.model.broken else Allowed.ALL

    def is_due(self, connection):
        """Idle connections stay silent while a fault lasts, and while their timeout strikes."""
        record = self.network.records[connection.record.number]
        if self.network.model.broken:
            return connection.is_busy and not connection.allowed and bool(self.find_nodes(record))
        return not (record.has_idle_timeout and not connection.is_busy and abs(
            time.time() - connection.answered - IDLE_TIMEOUT_S) <= TIMEOUT_MARGIN_S)

    def await_telling(self, due):
        deadline = time.monotonic() + TELLING_S
        while time.monotonic() < deadline and any(
                find_complaint(each.allowed, each.has_client_learned(), each.has_backend_learned(),
                               RESET) for each in due if Allowed.END in each.allowed):
            time.sleep(0.1)

    def ask(self, due):
        """Returns the outcome for each connection. They wait side by side."""
        def read(connection):
            connection.socket.settimeout(max(deadline - time.monotonic(), 0.1))
            try:
                backend = read_answer(connection.socket).backend
            except TimeoutError:
                return HANGS
            except OSError:
                return RESET
            assert backend == connection.backend, f"{backend} answers for {connection.backend}"
            return ANSWERED

        deadline = time.monotonic() + PATIENCE_S
        for each in due:
            with contextlib.suppress(OSError):  # read() meets the end, too.
                each.socket.send(b"?\n")
        return [read(each) for each in due]

    def find_stall(self, connection):
        """A stall can delay the first copy, or fail a health check. It excuses nothing else."""
        long_stall = self.judge.excuses.long_stall
        record = self.network.records[connection.record.number]
        is_first_step = connection.answered == connection.opened
        return ((is_first_step and long_stall(connection.opened, connection.opened + COPIED_S)) or
                (ends_unused(record) and long_stall(connection.answered)))

    def print_traces(self, connection):
        """Prints the sockets and flows with the client's port, which the lab's end would delete."""
        port = connection.socket.getsockname()[1]
        print(f"-- the connection from port {port}, opened at",
              time.strftime("%T", time.localtime(connection.opened)))
        for name, host in self.network.hosts.items():
            sockets = host.attempt("ss", "-tnoiHO", f"sport = {port} or dport = {port}").stdout
            flows = host.attempt("conntrack", "-L", "-f", connection.record.family).stdout
            for line in (sockets + flows).splitlines():
                if re.search(rf"[:=]{port} ", line):
                    print(f"{name}: {line}", flush=True)

    def check(self, kind, earlier):
        """KIND is that of the step, and EARLIER has those of the faults that have lasted through
        it. Returns the numbers of connections that have answered, and that have rightly ended."""
        records = self.network.records
        self.keep(lambda each: each.record.number in records and
                  records[each.record.number].listen_port == each.record.listen_port)
        self.review(kind, earlier)
        due = list(filter(self.is_due, self.connections))
        self.await_telling(due)
        learned = [(each.has_client_learned(), each.has_backend_learned()) for each in due]
        outcomes = self.ask(due)
        self.review(kind, earlier)
        for each, ends, outcome in zip(due, learned, outcomes):
            if complaint := find_complaint(each.allowed, *ends, outcome):
                self.print_traces(each)
                self.judge.excuse(
                    f"the {'busy' if each.is_busy else 'idle'} connection from port "
                    f"{each.socket.getsockname()[1]} of {each.client} over {each.record.address} "
                    f"to {each.backend} {complaint}", outcome != HANGS and self.find_stall(each))
            if outcome == ANSWERED:
                each.answered, each.allowed = time.time(), Allowed.NOTHING
        ended = [each for each, outcome in zip(due, outcomes) if outcome != ANSWERED]
        self.keep(lambda each: each not in ended)
        return len(due) - len(ended), len(ended)

    def open_one(self, record, client, is_busy):
        with contextlib.ExitStack() as stack:
            opened = stack.enter_context(connect(client, record.address, record.listen_port,
                                                 timeout_s=LOSSY_TIMEOUT_S))
            opened.send(name := b"NAME %d\n" % next(self.names))
            backend = read_answer(opened).backend
            accepted = self.network.servers[record.number, backend].named.pop(name)
            now = time.time()
            self.connections.append(
                Connection(record, client, backend, opened, accepted, is_busy, now, now))
            stack.pop_all()

    def open_more(self):
        """Returns the seconds for which the new connections must age before the next step."""
        network = self.network
        records = [record for record in network.records.values()
                   if "tcp" in record.protocols and not (record.is_direct or record.is_floating) and
                   network.able_nodes(record)]
        for record in records:
            with contextlib.suppress(OSError):  # New connections have their own rule.
                for i in range(N_CONNECTIONS):
                    self.open_one(record, network.clients[i % len(network.clients)], i < 2)
        return COPIED_S if records else 0
