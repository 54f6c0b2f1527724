"""Patient clients that connect while a backend dies, and what the second try owes them."""
import collections
import contextlib
import itertools
import threading
import time

from clients import LOSSY_TIMEOUT_S
from peers import connect, exchange, start_thread
from promises import REFUSAL_S, SECOND_TRY_S
from stalls import ENOUGH_S

PERIOD_S = 0.04  # Between two clients of a record.
BEFORE_S = 0.1  # They begin so long before the fault,
AFTER_S = 1.5  # and go on for so long after it.
PATIENCE_S = 30
ACCEPTED, REFUSED = "accepted", "Connection refused"

# Each client must be served, or else refused.
Demand = collections.namedtuple("Demand", "record is_served")
# OUTCOME is the backend that has answered, ACCEPTED, or an error. SECONDS is the time to connect.
Visit = collections.namedtuple("Visit", "client outcome seconds")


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


class Dying:
    """The clients begin when it is entered, and the block causes the fault."""

    def __init__(self, network, demands):
        self.network = network
        self.visits = {demand: [] for demand in demands}
        self.threads = []
        self.died = None  # When the fault was complete.
        self.is_over = threading.Event()

    def __enter__(self):
        self.start = time.time()  # The clock of the stalls.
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
        begin = time.monotonic()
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
        self.visits[demand].append(Visit(client, outcome, seconds))

    def check(self, judge):
        """Waits for all clients, and returns the complaints. Call it after the judge's rounds."""
        self.sender.join()
        for thread in self.threads:
            thread.join()
        return [complaint for demand, visits in self.visits.items()
                if (complaint := self.judge_visits(demand, visits, judge))]

    def judge_visits(self, demand, visits, judge):
        record, network = demand.record, self.network
        wanted = {ACCEPTED, *(record.active if demand.is_served else [REFUSED])}
        limit_s = (SECOND_TRY_S if demand.is_served else REFUSAL_S) + judge.margin_s
        limit_s += 0 if network.model.works("lossy") else LOSSY_TIMEOUT_S
        longest_s = max(each.seconds for each in visits)
        outcomes = collections.Counter(each.outcome for each in visits)
        text = (f"the patient clients of {record.address} got {dict(outcomes)}, and waited for up "
                f"to {longest_s:.1f} s of {limit_s:.0f} s")
        print(f"         {text}", flush=True)
        is_right = set(outcomes) <= wanted
        if is_right and longest_s <= limit_s:
            return None
        is_stalled = judge.stalls.longest(self.start).counted_s >= ENOUGH_S or (
            is_right and longest_s - limit_s <= judge.stalls.total_s(self.start))
        if is_stalled:
            judge.allowances.add("second try")
            return None
        return f"{text}; each must {'get another backend' if demand.is_served else 'be refused'}"
