"""Watches clients, status and holders after a fault, until the rules hold and go on holding."""
import collections
import datetime
import itertools
import json
import re
import time

import clients
from excuses import CAUSE_S, RECORDED_S, Excuses, Move
from holders import TAKEN
from knowledge import Knowledge
from lab import LIMIT_S, Failure
from methods import Methods
from scenarios import Void
from stalls import INTERVAL_S, WINDOW_S

ROUND_S = 0.5
MIN_ROUNDS = 3
MAX_CONTRADICTION_S = 20
# No fault causes their problems on purpose. Rule 1 doesn't see warnings, and takes any error.
QUIET_TOPICS = ("transfers", "capacity", "source_pool")


class Violation(Exception):
    """A rule is broken."""


def is_served(attempt):
    return attempt.answer is not None and attempt.answer.backend != "stranger"


def is_as_configured(network, record, attempt):
    answer = attempt.answer
    sources = {"listen": [record.address, *record.source_pool],
               "client": [getattr(attempt.client, record.family)],
               "node": network.list_node_addresses(record.family)}[record.seen_source]
    in_use = {name for node in network.layout.nodes for name in network.model.in_use(node, record)}
    usual = in_use if answer.backend in record.backups else record.active
    # A single backup stays chosen. The clients' connections overlap, so they outlast a drain.
    allowed = {"single": record.active, "affinity": record.enabled}.get(record.method, usual)
    return answer.source in sources and answer.backend in allowed


def find_failing(network, attempts):
    return [record for record in network.records.values() if not all(
        is_served(each) for each in attempts
        if each.record is record and each.client is not network.outsider)]


def describe_failure(record, able, attempts):
    errors = {f"{each.protocol}: {each.error}" for each in attempts if each.error}
    return (f"clients of {record.address} fail ({', '.join(sorted(errors))}), although "
            f"{' or '.join(able)} could serve them")


def judge_service(network, record, attempts, able, old_versions):
    """Returns the complaints about a record that the leader could give to the nodes ABLE.

    A client may also reach a node that has one of OLD_VERSIONS, and gets what that one says.
    """
    def is_owed(attempt):
        return all(attempt.protocol in old.protocols and old.listen_port == record.listen_port and
                   network.model.could_serve(name, old) for name, old in old_versions.items())

    complaints = []
    versions = [record, *old_versions.values()]
    own = [each for each in attempts if each.client is not network.outsider]
    if all(each.is_guarded for each in versions) and any(
            is_served(each) for each in attempts if each.client is network.outsider):
        complaints.append(f"{record.address} serves a client that it doesn't allow")
    if len({network.holders.get(each.address) for each in network.group(record)}) > 1:
        complaints.append(f"{record.address} hasn't the holder of those that it is tied to")
    if not all(map(is_served, filter(is_owed, own))):
        complaints.append(describe_failure(record, able, own))
    elif wrong := [each for each in filter(is_served, own) if not any(
            is_as_configured(network, version, each) for version in versions)]:
        complaints.append(f"{record.address} doesn't follow its record: {wrong[0].answer}")
    return complaints


def judge_traffic(network, knowledge, attempts):
    """Returns the complaints by rules 2, 3 and 5."""
    model = network.model
    complaints = []
    failing = find_failing(network, attempts)
    floating = {record.address for record in network.records.values() if record.is_floating}
    for address, nodes in network.find_floating().items():
        # Without a majority, a node may not know yet that the record is gone.
        if len(nodes) > 1 or (address not in floating and nodes[0] in model.majority()):
            complaints.append(f"{address} is on the interface of {' and '.join(nodes)}")
    for record in network.records.values():
        everybody = [each for each in attempts if each.record is record]
        group = network.companions(record)
        if (able := network.able_nodes(record)) and not knowledge.is_taken_unknown(record):
            complaints += judge_service(network, record, everybody, able,
                                        knowledge.find_old_versions(record))
        if record in failing and (stand_ins := model.able_stand_ins(group)) and all(
                knowledge.has_record(name, each) for name in stand_ins for each in group):
            complaints.append(describe_failure(record, stand_ins, everybody))
        if not model.works("first", record.number) and any(
                is_served(each) for each in everybody if each.client is not network.outsider):
            complaints.append(f"{record.address} was taken from its owner")
    return complaints


def judge_status(knowledge, attempts, check, asked):
    """Returns the complaint by rule 1, or None. The node ASKED has run CHECK."""
    def is_missed(record):
        return not knowledge.has_unknown_gateway(record) and (
            not knowledge.leaves_no_trace(record) or knowledge.has_self_test(record, asked) or
            (knowledge.checks_replies(record) and gets_no_replies(record)))

    def gets_no_replies(record):
        return all(each.error == clients.NO_ANSWER for each in attempts
                   if each.record is record and each.client is not network.outsider)

    def is_allowed(problem):
        return problem.startswith("Unknown") and knowledge.may_say_unknown(asked)

    network = knowledge.network
    failing = find_failing(network, attempts)
    if check.returncode == 0:
        missed = ", ".join(record.address for record in filter(is_missed, failing))
        return f"status --check passes on {asked}, but clients of {missed} fail" if missed else None
    problems = re.findall(r"^  ((?:Error|Unknown): .*)", check.stdout, re.MULTILINE)
    if failing or (problems and all(map(is_allowed, problems))):
        return None
    return (f"status --check fails on {asked}, but all clients are served "
            f"({(problems or [check.stderr.strip()])[0]})")


class Judge:
    def __init__(self, network, stalls, margin_s):
        self.network = network
        self.excuses = Excuses(stalls, self.list_moves)
        self.margin_s = margin_s
        self.promised_until = 0  # An earlier step may promise a move that is still to come.
        self.turns = itertools.count()
        self.attempts = []  # Of the last round, like CHECK.
        self.check = None
        self.knowledge = Knowledge(network)
        self.methods = Methods(network)
        self.contradicted = {}  # For each member whose last status was wrong, since when.
        self.contradiction_s = 0  # The longest of this step.
        self.last_complaints = []  # Of this step.
        self.is_unnoticeable = False  # Clients fail, and the last status rightly passed.
        self.moves = []  # Each Move that the store has recorded.
        self.move_s = 0  # What the manual promises for a move in this step.
        self.upset = None  # The one long stall of this step after which the time began anew.
        self.has_full_table = False
        self.void = None  # For the first thing of this step that a stall has explained.

    def excuse(self, what, stall):
        """Makes the step void. Raises Violation if there is no STALL that explains WHAT."""
        if not stall:
            raise Violation(what)
        self.void = self.void or Void(what, stall)

    def list_moves(self):
        """The store doesn't record a brief stand-in, so the logs count, too."""
        events = [json.loads(line) for node in self.network.lab.nodes
                  for line in node.traffic.log.read_text().splitlines()
                  if TAKEN in line and line.endswith("}")]
        return self.moves + [
            Move(each["address"], datetime.datetime.fromisoformat(each["time"]).timestamp())
            for each in events]

    def look(self, began):
        """Returns the complaints of one round."""
        network = self.network
        for daemon in network.lab.daemons:
            if daemon.process and daemon.process.poll() is not None:
                raise Violation(f"{daemon.log.stem} has ended with {daemon.process.returncode}")
        self.attempts = clients.try_all(network)
        complaints = judge_traffic(network, self.knowledge, self.attempts)
        if complaint := self.methods.find_second_writer(self.attempts):
            raise Violation(complaint)
        complaints += self.methods.judge(self.attempts, len(self.moves))
        self.check = None
        self.is_unnoticeable = False
        if nodes := network.asked_nodes():
            node = nodes[next(self.turns) % len(nodes)]
            self.check = node.attempt(network.lab.build / "lbctl", "--socket", node.socket,
                                      "status", "--check")
            # A failed check may be right, so it must not hide a crash or a sanitizer's report.
            if self.check.returncode < 0 or re.search("Sanitizer|runtime error", self.check.stderr):
                raise Violation(f"lbctl has crashed: {self.check}")
            if complaint := judge_status(self.knowledge, self.attempts, self.check, node.name):
                self.note_contradiction(node.name, began, complaint)
                complaints.append(complaint)
            else:
                self.contradicted.pop(node.name, None)
                self.is_unnoticeable = self.check.returncode == 0 and bool(
                    find_failing(network, self.attempts))
        return complaints

    def check_warnings(self):
        """Rule 10. Nothing is broken."""
        def is_expected(code):
            return (code == "conntrack_filling_up" and self.has_full_table) or (
                code == "source_pool_unproven" and any(
                    record.source_pool and "udp" in record.protocols for record in records))

        records = self.network.records.values()
        start = time.time()
        while True:
            status = self.network.asked_nodes()[0].request("GET", "/internal/traffic/status")
            wrong = [each["cause"] for each in status["problems"]
                     if each["topic"] in QUIET_TOPICS and not is_expected(each["code"])]
            if not wrong:
                return
            if time.time() > start + MAX_CONTRADICTION_S:
                self.excuse(f"nothing is broken, but the status says: {'; '.join(wrong)}",
                            self.excuses.long_stall(start))
                return
            time.sleep(ROUND_S)

    def note_contradiction(self, name, began, complaint):
        """Rule 8. Each member has its own time, so the right status of another one ends none."""
        since = self.contradicted.setdefault(name, began)
        self.contradiction_s = max(self.contradiction_s, began - since)
        if began > (due := since + MAX_CONTRADICTION_S):
            self.excuse(f"for {began - since:.1f} s, {complaint}",
                        self.explain_delay(since, due, began))

    def explain_delay(self, start, due, began):
        """Returns the stall that explains a complaint in a round that BEGAN after DUE, or None.

        The stalls since START add their length. One long stall in a step is a fault of its own.
        It gets the margin, and the time for a move if an address has moved after it.
        """
        excuses = self.excuses
        if began <= due + (total := excuses.stalls.total(start)).seconds:
            return total
        self.upset = (self.upset or
                      excuses.for_move(began - self.move_s - self.margin_s, time.time()) or
                      excuses.long_stall(began - self.margin_s))
        if not self.upset:
            return None
        end = self.upset.end
        has_moved = bool(excuses.for_move(end - WINDOW_S, end + CAUSE_S))
        due = end + self.margin_s + self.move_s * has_moved
        due += excuses.stalls.total(end + INTERVAL_S).seconds
        return self.upset if began <= due else None

    def find_moves(self):
        """Returns the address, the old and the new holder of each move since the last call."""
        network = self.network
        if len(network.layout.nodes) == 1 or not network.asked_nodes():
            return []
        node = network.asked_nodes()[0]
        try:
            if not network.model.majority():  # The leader's last move may have come just before.
                status = node.request("GET", "/internal/traffic/status?consistency=local")
                network.holders |= {each["listen_address"]: each["member"]
                                    for each in status["addresses"] if each["member"]}
                return []
            records = node.records("holder")
        except Failure:  # It is starting.
            return []
        new = {address: record["member"] for address, record in records.items()}
        moves = [(address, old, new[address]) for address, old in network.holders.items()
                 if new.get(address, old) != old]
        network.holders |= new
        self.moves += [Move(address, records[address]["since"]) for address, _, _ in moves]
        if moves and not network.layout.is_bgp:
            network.missed_move |= network.model.broken & {
                ("port", name, "front") for name in network.layout.backends
                if name not in network.layout.nodes}
        return moves

    def check_in_time(self, start, began, complaints):
        """The round that BEGAN has had COMPLAINTS. Raises Violation if that is too late."""
        if began <= (due := self.promised_until + self.margin_s):
            return
        stall = began - start <= LIMIT_S and self.explain_delay(start, due, began)
        self.excuse(f"after {began - start:.1f} s, {'; '.join(complaints)}. The manual promises "
                    f"{self.promised_until - start:.1f} s, and the margin is {self.margin_s} s",
                    stall)

    def check_circle(self, path, address, since):
        """PATH has the holders of ADDRESS after SINCE. Returns whether it is a circle."""
        if len(path) - len(set(path)) <= 1:
            return False
        self.excuse(f"{address} moves in circles: {', '.join(path)}",
                    self.excuses.for_move(since, time.time(), address))
        return True

    def await_agreement(self, promise_s, move_s, hold_s):
        """Returns the seconds until the first of the rounds without a complaint that last HOLD_S.

        Raises Violation if those haven't begun in time, or if an address circles. If a stall
        explains that, it sets self.void instead.
        """
        self.move_s = move_s
        self.upset = self.void = None
        start = time.time()  # The clock of the stalls.
        self.promised_until = max(self.promised_until, start + promise_s)
        self.contradicted.clear()
        self.contradiction_s = 0
        self.last_complaints = []
        agreed = []  # When these rounds began.
        left = collections.defaultdict(list)  # For each address, the nodes that it has left.
        since = collections.defaultdict(lambda: start)  # A stall explains only one circle.
        while len(agreed) < MIN_ROUNDS or agreed[-1] - agreed[0] < hold_s:
            began = time.time()
            complaints = self.look(began)
            for address, old, new in self.find_moves():
                left[address].append(old)
                if self.check_circle([*left[address], new], address, since[address]):
                    del left[address]
                    since[address] = time.time() + RECORDED_S
            if complaints:
                self.check_in_time(start, began, complaints)
                self.last_complaints = complaints
                agreed.clear()
            else:
                agreed.append(began)
            time.sleep(max(began + ROUND_S - time.time(), 0.1))
        self.knowledge.end_step(find_failing(self.network, self.attempts))
        self.methods.end_step(self.attempts, len(self.moves))
        return agreed[0] - start
