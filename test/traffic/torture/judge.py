"""Watches clients, status and holders after a fault, until the rules hold and go on holding."""
import collections
import itertools
import time

import clients
from lab import Failure
from limits import Limits

ROUND_S = 0.5
MIN_ROUNDS = 3
MAX_RETURNS = 1  # Of an address to a node that it has left since the fault.
STALL_S = 0.3  # A process that waits this much longer than it asked for may miss a lease.


class Violation(Exception):
    """A rule is broken."""


def is_served(attempt):
    return attempt.answer is not None and attempt.answer.backend != "stranger"


def is_as_configured(network, attempt):
    record, answer = attempt.record, attempt.answer
    sources = {"listen": [record.address], "client": [getattr(attempt.client, record.family)],
               "node": [getattr(interface, record.family) for node in network.lab.nodes
                        for interface in node.interfaces.values()]}[record.seen_source]
    in_use = {name for node in network.layout.nodes for name in network.model.in_use(node, record)}
    return answer.source in sources and answer.backend in (
        in_use if answer.backend in record.backups else record.active)


def find_complaints(network, attempts, check, limits):
    """CHECK is the ended `lbctl status --check`, or None if there is nobody to ask."""
    model = network.model
    complaints = []
    failing = []
    floating = {record.address for record in network.records.values() if record.is_floating}
    for address, nodes in network.find_floating().items():
        # Without a majority, a node may not know yet that the record is gone.
        if len(nodes) > 1 or (address not in floating and nodes[0] in model.majority()):
            complaints.append(f"{address} is on the interface of {' and '.join(nodes)}")
    for record in network.records.values():
        everybody = [each for each in attempts if each.record is record]
        own = [each for each in everybody if each.client is not network.outsider]
        able = [] if limits.has_stale_announcer(record) else network.able_nodes(record)
        if able and any(is_served(each) for each in everybody if each.client is network.outsider):
            complaints.append(f"{record.address} serves a client that it doesn't allow")
        if able and len({network.holders.get(each.address) for each in network.group(record)}) > 1:
            complaints.append(f"{record.address} hasn't the holder of those that it is tied to")
        if not all(map(is_served, own)):
            failing.append(record)
            if able := able or limits.with_records(model.able_stand_ins(network.group(record))):
                complaints.append(f"clients of {record.address} fail, although "
                                  f"{' or '.join(able)} could serve them")
        elif able and (wrong := [each for each in own if not is_as_configured(network, each)]):
            complaints.append(f"{record.address} doesn't follow its record: {wrong[0].answer}")
        if not model.works("first", record.number) and any(map(is_served, own)):
            complaints.append(f"{record.address} was taken from its owner")
    missed = [record.address for record in failing if not limits.excuse(record)]
    if check and check.returncode == 0 and missed:
        complaints.append(f"status --check passes, but clients of {', '.join(missed)} fail")
    if check and check.returncode != 0 and not failing and not limits.hears_no_holder():
        complaints.append("status --check fails, but all clients are served")
    return complaints


class Judge:
    def __init__(self, network, limit_s):
        self.network = network
        self.limit_s = limit_s
        self.turns = itertools.count()
        self.attempts = []  # Of the last round, like CHECK.
        self.check = None
        self.limits = Limits(network)

    def look(self):
        """Returns the complaints of one round."""
        network = self.network
        for daemon in network.lab.daemons:
            if daemon.process and daemon.process.poll() is not None:
                raise Violation(f"{daemon.log.stem} has ended with {daemon.process.returncode}")
        self.attempts = clients.try_all(network)
        self.limits.moved &= {each.record.address for each in self.attempts
                              if each.client is not network.outsider and not is_served(each)}
        self.check = None
        if nodes := network.asked_nodes():
            node = self.limits.asked = nodes[next(self.turns) % len(nodes)]
            self.check = node.attempt(network.lab.build / "lbctl", "--socket", node.socket,
                                      "status", "--check")
        return find_complaints(network, self.attempts, self.check, self.limits)

    def find_moves(self):
        """Returns the address, the old and the new holder of each move since the last call."""
        network = self.network
        if len(network.layout.nodes) == 1 or not network.model.majority():
            return []
        try:
            records = network.asked_nodes()[0].records("holder")
        except Failure:  # It is starting.
            return []
        new = {address: record["member"] for address, record in records.items()}
        moves = [(address, old, new[address]) for address, old in network.holders.items()
                 if new.get(address, old) != old]
        network.holders |= new
        self.limits.moved |= {address for address, _, _ in moves}
        return moves

    def await_agreement(self, hold_s):
        """Returns the seconds until the first of the rounds without a complaint that last HOLD_S.

        Raises Violation if those haven't begun within the limit, or if an address circles.
        """
        start = time.monotonic()
        agreed = []  # When these rounds began.
        left = collections.defaultdict(list)  # For each address, the nodes that it has left.
        while len(agreed) < MIN_ROUNDS or agreed[-1] - agreed[0] < hold_s:
            began = time.monotonic()
            complaints = self.look()
            moves = self.find_moves()
            for address, old, new in moves:
                left[address].append(old)
                path = [*left[address], new]
                if len(path) - len(set(path)) > MAX_RETURNS:
                    raise Violation(f"{address} moves in circles: {', '.join(path)}")
            if not complaints:
                agreed.append(began)
            elif began - start > self.limit_s:
                raise Violation(f"after {began - start:.0f} s, " + "; ".join(complaints))
            else:
                agreed.clear()
            wake = max(began + ROUND_S, time.monotonic() + 0.1)
            time.sleep(max(0, wake - time.monotonic()))
            if time.monotonic() - wake > STALL_S:
                left.clear()
        self.limits.end_step()
        return agreed[0] - start
