"""Cuts the power at each instant of a procedure, and judges each state that remains."""
import contextlib
import os
import random
import signal

import segments
from cluster import CURRENT
from machines import new_site
from procedures import PROCEDURES

N_STATES = os.environ.get("STATES") or "4"  # Of each procedure, or "all".
SEED = int(os.environ.get("SEED") or 1)


class Finding(AssertionError):
    """A state has broken a promise."""


class Search:
    """Has the STATES of one run of a procedure."""

    def __init__(self, site, name):
        self.site = site
        self.procedure = PROCEDURES[name](site)
        self.victim = self.procedure.victim
        try:
            self.procedure.run()
            self.procedure.recording.note("end")
            for machine in site.machines:
                machine.halt()
        except BaseException:
            print(site.logs())
            raise
        self.states = self.procedure.recording.states()

    def judge(self, state, first=CURRENT, second=CURRENT):
        """Starts the release FIRST, writes, cuts the power again, and starts SECOND."""
        self.restore(state)
        with self.stage(state, "first start"), self.victim.until_power_cut():
            index = self.start_and_write(state, first)
            self.signal_peers(signal.SIGSTOP)
        with self.stage(state, "second start"):
            self.start_again(state, second, index)

    def signal_peers(self, how):
        """A peer that finds the victim gone would wait for a second until it tries again."""
        for peer in self.procedure.peers:
            peer.daemon.send(how)

    def restore(self, state):
        self.site.reset()
        for machine in self.site.machines:
            machine.restore(state.trees.get(machine.name, {}))

    def start_and_write(self, state, release):
        """Returns an index that the victim's log must reach from now on."""
        self.victim.install(release)
        self.procedure.resume(state.promises)
        self.check(state.promises.projects, state.promises.index)
        self.victim.create("later")
        return self.site.committed_index() if self.procedure.needs_victim else 0

    def start_again(self, state, release, index):
        self.victim.install(release)
        self.victim.boot()
        self.victim.await_start()
        self.signal_peers(signal.SIGCONT)
        self.check(state.promises.projects | {"later"}, index)
        committed = self.site.committed_index()
        for machine in self.site.running():
            machine.daemon.running_process()
            machine.halt()
        self.check_indexes(committed)

    def check(self, projects, index):
        """The leader sends lost entries again, but those go to an open segment."""
        self.victim.await_ready()
        missing = projects - self.victim.projects()
        assert not missing, f"acknowledged projects are lost: {sorted(missing)}"
        end = segments.closed_end(self.victim.engine)
        assert end >= index, f"entry {index} was acknowledged, but the log ended at {end}"

    def check_indexes(self, committed):
        own = segments.read_closed(self.victim.engine)
        for index, entry in own.items():
            assert entry.own_index() in (0, index), f"entry {entry.own_index()} is at {index}"
        for peer in self.procedure.peers:
            for index, entry in segments.read_log(peer.engine).items():
                assert index > committed or own.get(index, entry) == entry, \
                    f"entry {index} differs from that of {peer.name}"

    @contextlib.contextmanager
    def stage(self, state, name):
        try:
            yield
        except AssertionError as error:
            files = [f"    {path} {content.size}"
                     for path, content in sorted(state.trees[self.victim.name].items()) if content]
            raise Finding("\n".join([f"{name}: {error}", f"The power failed {state.label}",
                                     *files, self.site.logs()])) from None


@contextlib.contextmanager
def search_in(name, schema_of=None, release=CURRENT):
    """The procedure runs with RELEASE. With SCHEMA_OF, that release creates the database."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Only that ends all of pytest.
    with new_site(release) as site:
        if schema_of:
            site.machines[0].create_database(schema_of)
        yield Search(site, name)


def check_sample(name):
    """Judges N_STATES states of a procedure. Prints each finding."""
    n_findings = 0
    with search_in(name) as search:
        n_states = len(search.states) if N_STATES == "all" else int(N_STATES)
        states = random.Random(SEED).sample(search.states, min(n_states, len(search.states)))
        for state in states:
            try:
                search.judge(state)
            except Finding as finding:
                print(f"\nFAIL: {name}: {finding}", flush=True)
                n_findings += 1
    print(f"\n{name}: {n_findings} findings in {len(states)} of {len(search.states)} states")
    assert n_findings == 0
