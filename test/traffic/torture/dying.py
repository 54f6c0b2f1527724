"""Patient clients that connect while a backend dies, and what the second try owes them."""
import collections
import contextlib
import itertools
import threading
import time

from clients import LOSSY_TIMEOUT_S
from peers import connect, exchange, start_thread
from promises import AFFINITY_TRY_S, HIDDEN_S, MOVE_S, REFUSAL_S, SECOND_TRY_S
from stalls import WINDOW_S

PERIOD_S = 0.04  # Between two clients of a record.
BEFORE_S = 0.1  # They begin so long before the fault,
AFTER_S = 1.5  # and go on for so long after it.
PATIENCE_S = 30
ACCEPTED, REFUSED = "accepted", "Connection refused"

# Each client must be served, or else refused.
Demand = collections.namedtuple("Demand", "record is_served")
# OUTCOME is the backend that has answered, ACCEPTED, or an error. SECONDS is the time to connect.
# BEGAN and ENDED are times of the wall clock, which the stalls have, too.
Visit = collections.namedtuple("Visit", "outcome seconds began ended")


def is_settled(network, record, holder):
    """Whether traffic.prefer keeps the address on HOLDER. A move ends connections."""
    able = network.able_nodes(record)
    return holder in able and all(
        next((name for name in each.preferred if name in able), holder) == holder
        for each in network.group(record))


def find_demands(network, facts, attempts):
    """Returns what is promised if FACTS get broken now. ATTEMPTS are those of the last round."""
    demands = []
    for record in network.records.values():
        own = [each for each in attempts if each.record is record and each.protocol == "tcp" and
               each.client is not network.outsider]
        nodes = network.layout.nodes
        holder = nodes[0] if len(nodes) == 1 else network.holders.get(record.address)
        if not (record.has_second_try and own and all(each.answer for each in own) and
                is_settled(network, record, holder)):
            continue
        # A backend that has just returned may still be offline, so only an answer shows its use.
        serving = {each.answer.backend for each in own}
        users = network.able_nodes(record) if network.layout.has_whole_routes else [holder]
        if all(serving & network.model.takers(node, network.companions(record), record, facts)
               for node in users):
            demands.append(Demand(record, True))
        elif all(network.model.only_refuses(node, record, facts) for node in users):
            demands.append(Demand(record, False))
    return demands


def explain_outcome(judge, address, visit):
    """Returns the stall that explains the wrong outcome of VISIT, or None.

    A move ends connections. Without one, a stall can only delay the probe of the dead backend,
    until the refusals are no longer hidden. The probe is due before the client's second SYN.
    """
    total = judge.excuses.stalls.total(visit.began, visit.ended + WINDOW_S)
    if visit.outcome == REFUSED and visit.seconds >= HIDDEN_S and total.seconds >= SECOND_TRY_S:
        return total
    return judge.excuses.for_move(visit.began - MOVE_S, visit.ended + MOVE_S, address)


def explain_wait(judge, address, visit, limit_s):
    """Returns the stall that explains why VISIT has waited longer than LIMIT_S, or None."""
    total = judge.excuses.stalls.total(visit.began, visit.ended + WINDOW_S)
    late_s = visit.seconds - limit_s - total.seconds
    if late_s <= 0:
        return total
    if late_s <= judge.move_s:
        return judge.excuses.for_move(visit.began - MOVE_S, visit.ended, address)
    return None


def judge_visits(judge, demand, visits, extra_s):
    """Raises Violation unless each visit is right, or a stall explains that visit."""
    record = demand.record
    wanted = {ACCEPTED, *(record.active if demand.is_served else [REFUSED])}
    try_s = AFFINITY_TRY_S if record.method == "affinity" else SECOND_TRY_S
    limit_s = (try_s if demand.is_served else REFUSAL_S) + judge.margin_s + extra_s
    outcomes = collections.Counter(each.outcome for each in visits)
    text = (f"the patient clients of {record.address} got {dict(outcomes)}, and waited for up "
            f"to {max(each.seconds for each in visits):.1f} s of {limit_s:.0f} s")
    print(f"         {text}", flush=True)
    text += f"; each must {'get another backend' if demand.is_served else 'be refused'}"
    for visit in visits:
        if visit.outcome not in wanted:
            judge.excuse(text, explain_outcome(judge, record.address, visit))
        if visit.seconds > limit_s:
            judge.excuse(text, explain_wait(judge, record.address, visit, limit_s))


class Dying:
    """The clients begin when it is entered, and the block causes the fault."""

    def __init__(self, network, demands):
        self.network = network
        self.visits = {demand: [] for demand in demands}
        self.threads = []
        self.died = None  # When the fault was complete.
        self.is_over = threading.Event()

    def __enter__(self):
        self.sender = start_thread(self.send_clients)
        self.network.lab.cleanup.callback(self.sender.join)
        self.network.lab.cleanup.callback(self.is_over.set)
        if self.visits:
            time.sleep(BEFORE_S)
        return self

    def __exit__(self, *_):
        self.died = time.monotonic()

    def send_clients(self):
        for client in itertools.cycle(self.network.clients):
            self.threads += [start_thread(self.visit, demand, client) for demand in self.visits]
            if (not self.visits or self.is_over.wait(PERIOD_S) or
                    (self.died and time.monotonic() > self.died + AFTER_S)):
                return

    def visit(self, demand, client):
        """A client that began before the fault may have reached the backend, which then died."""
        is_early = not self.died
        record = demand.record
        began, begin = time.time(), time.monotonic()
        with contextlib.ExitStack() as stack:
            try:
                try:
                    socket = stack.enter_context(
                        connect(client, record.address, record.listen_port, timeout_s=PATIENCE_S))
                finally:
                    seconds = time.monotonic() - begin
                outcome = ACCEPTED if is_early else exchange(socket).backend
            except OSError as error:
                is_accepted = is_early and isinstance(error, ConnectionResetError)
                outcome = ACCEPTED if is_accepted else error.strerror or str(error)
        self.visits[demand].append(Visit(outcome, seconds, began, time.time()))

    def check(self, judge):
        """Waits for all clients, and judges them. Call it after the judge's rounds."""
        self.sender.join()
        for thread in self.threads:
            thread.join()
        extra_s = 0 if self.network.model.works("lossy") else LOSSY_TIMEOUT_S
        for demand, visits in self.visits.items():
            judge_visits(judge, demand, visits, extra_s)
