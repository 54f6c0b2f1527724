"""Watches clients, status and holders after a fault, until the rules hold and go on holding."""
import collections
import itertools
import re
import time

import clients
from lab import LIMIT_S, Failure
from limits import Limits
from stalls import ENOUGH_S

ROUND_S = 0.5
MIN_ROUNDS = 3
MAX_RETURNS = 1  # Of an address to a node that it has left since the fault.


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


def describe_failure(record, able):
    return f"clients of {record.address} fail, although {' or '.join(able)} could serve them"


def judge_service(network, record, attempts, able):
    """Returns the complaints about a record that the leader could give to the nodes ABLE."""
    complaints = []
    own = [each for each in attempts if each.client is not network.outsider]
    if any(is_served(each) for each in attempts if each.client is network.outsider):
        complaints.append(f"{record.address} serves a client that it doesn't allow")
    if len({network.holders.get(each.address) for each in network.group(record)}) > 1:
        complaints.append(f"{record.address} hasn't the holder of those that it is tied to")
    if not all(map(is_served, own)):
        complaints.append(describe_failure(record, able))
    elif wrong := [each for each in own if not is_as_configured(network, each)]:
        complaints.append(f"{record.address} doesn't follow its record: {wrong[0].answer}")
    return complaints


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
        if not all(map(is_served, own)):
            failing.append(record)
        able = network.able_nodes(record)
        if able and (found := judge_service(network, record, everybody, able)):
            if not limits.use("has_stale_announcer", limits.has_stale_announcer(record)):
                complaints += found
        if record in failing and (stand_ins := model.able_stand_ins(network.group(record))):
            if not limits.use("lacks_records", limits.lacks_records(stand_ins)):
                complaints.append(describe_failure(record, stand_ins))
        if not model.works("first", record.number) and any(map(is_served, own)):
            complaints.append(f"{record.address} was taken from its owner")
    if check and check.returncode == 0:
        if missed := [record.address for record in failing if not limits.excuse(record)]:
            complaints.append(f"status --check passes, but clients of {', '.join(missed)} fail")
    elif check and not failing and not limits.use("hears_no_holder", limits.hears_no_holder()):
        complaints.append("status --check fails, but all clients are served")
    return complaints


class Judge:
    def __init__(self, network, stalls, margin_s):
        self.network = network
        self.stalls = stalls
        self.margin_s = margin_s
        self.promised_until = 0  # An earlier step may promise a move that is still to come.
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
        self.check = None
        if nodes := network.asked_nodes():
            node = self.limits.asked = nodes[next(self.turns) % len(nodes)]
            self.check = node.attempt(network.lab.build / "lbctl", "--socket", node.socket,
                                      "status", "--check")
            # A failed check may be right, so it must not hide a crash or a sanitizer's report.
            if self.check.returncode < 0 or re.search("Sanitizer|runtime error", self.check.stderr):
                raise Violation(f"lbctl has crashed: {self.check}")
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
        if moves and not network.layout.is_bgp:
            network.missed_move |= network.model.broken & {
                ("port", name, "front") for name in network.layout.backends
                if name not in network.layout.nodes}
        return moves

    def check_in_time(self, start, began, promise_s, complaints):
        """Raises Violation if the round that BEGAN should have had no COMPLAINTS."""
        late_s = began - self.promised_until - self.margin_s
        if late_s <= 0:
            return
        # A long stall is a fault of its own, and the recovery begins anew. Short ones add up.
        held_s = self.stalls.total_s(start)
        stall = self.stalls.longest(began - promise_s - self.margin_s)
        is_excused = late_s <= held_s or stall.counted_s >= ENOUGH_S
        if not is_excused or began - start > LIMIT_S:
            raise Violation(
                f"after {began - start:.1f} s, " + "; ".join(complaints) + ". The manual promises "
                f"{self.promised_until - start:.1f} s, the margin is {self.margin_s} s, and stalls "
                f"add {held_s:.1f} s; at most, {stall}")
        if "stall_delays_recovery" not in self.limits.used:
            print(f"         late, but stalls add {held_s:.1f} s, and {stall}", flush=True)
        self.limits.use("stall_delays_recovery")

    def await_agreement(self, promise_s, hold_s):
        """Returns the seconds until the first of the rounds without a complaint that last HOLD_S.

        Raises Violation if those haven't begun in time, or if an address circles.
        """
        start = time.time()  # The clock of the stalls.
        self.promised_until = max(self.promised_until, start + promise_s)
        agreed = []  # When these rounds began.
        left = collections.defaultdict(list)  # For each address, the nodes that it has left.
        since = collections.defaultdict(lambda: start)  # A stall explains only one circle.
        while len(agreed) < MIN_ROUNDS or agreed[-1] - agreed[0] < hold_s:
            began = time.time()
            complaints = self.look()
            for address, old, new in self.find_moves():
                left[address].append(old)
                path = [*left[address], new]
                if len(path) - len(set(path)) > MAX_RETURNS:
                    stall = self.stalls.longest(since[address])
                    if not self.limits.use("stall_explains_circle", stall.counted_s >= ENOUGH_S):
                        raise Violation(f"{address} moves in circles: {', '.join(path)}")
                    print(f"         {address} moves in circles, but {stall}", flush=True)
                    del left[address]
                    since[address] = began
            if complaints:
                self.check_in_time(start, began, promise_s, complaints)
                agreed.clear()
            else:
                agreed.append(began)
            time.sleep(max(began + ROUND_S - time.time(), 0.1))
        self.limits.end_step()
        return agreed[0] - start
