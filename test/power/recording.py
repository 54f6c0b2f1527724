"""Records a procedure, and lists the states that a power cut in it can leave."""
import dataclasses
import re

from disk import Disk, read_journal, read_tree
from likeness import traits_of

NOTE = "-"  # In the place of a machine's name: the record is the test's own.


@dataclasses.dataclass(frozen=True)
class Promises:
    """What was acknowledged before the cut."""
    projects: frozenset = frozenset()
    index: int = 0  # The victim's log must reach it.
    is_done: bool = False  # The operator's command has succeeded.


@dataclasses.dataclass(eq=False)
class State:
    number: int  # Of the journal's last record before the cut.
    label: str
    trees: dict  # By the name of the machine.
    promises: Promises


class Recording:
    """The power of VICTIM fails. The daemons of PEERS are killed at that moment.

    None of them may run yet. The states begin at the victim's first operation that matches FIRST.
    """

    def __init__(self, site, victim, peers=(), first=""):
        assert not victim.process and not any(peer.process for peer in peers)
        self.victim = victim
        self.first = re.compile(first)
        self.machines = [victim, *peers]
        self.disks = {machine.name: Disk(machine.root) for machine in self.machines}
        self.journal = site.folder / "shared.journal"
        self.journal.write_bytes(b"")
        for machine in self.machines:
            machine.journal = self.journal

    def note(self, kind, number=0, text=""):
        """KIND is "project", "index" or "done", as in Promises; or "end": no later state counts."""
        with open(self.journal, "a") as journal:
            journal.write(f"{NOTE}\t{kind}\t0\t{number}\t0\t{text}\t\n")

    def states(self):
        """Returns states that stand for all of the victim's disk. No daemon may run.

        Of several cuts that leave the same, the last one counts: most was promised by then.
        """
        states = {}
        promises = Promises()
        has_begun = has_ended = False
        cuts = []
        for number, operation in enumerate(read_journal(self.journal), 1):
            if operation.machine == NOTE:
                has_ended = has_ended or operation.kind == "end"
                promises = with_note(promises, operation)
            else:
                self.disks[operation.machine].apply(operation)
            if operation.machine == self.victim.name and not has_ended:
                has_begun = has_begun or bool(self.first.search(str(operation)))
                cuts = self.cuts_after(number, operation) if has_begun else []
            if cuts and not has_ended:
                peers = {peer.name: self.disks[peer.name].current_tree()
                         for peer in self.machines[1:]}
                for traits, tree, label in cuts:
                    state = State(number, label, {self.victim.name: tree, **peers}, promises)
                    states.update(dict.fromkeys(traits, state))
        assert has_begun, f"no operation matches {self.first.pattern}"
        self.check_complete()
        return sorted(dict.fromkeys(states.values()), key=lambda state: state.number)

    def cuts_after(self, number, operation):
        disk = self.disks[self.victim.name]
        flushed = disk.flushed_tree()
        return [(traits_of(tree, flushed), tree, f"after {number} ({operation}); {lost}")
                for tree, lost in disk.trees_after_cut()]

    def check_complete(self):
        for machine in self.machines:
            recorded, real = self.disks[machine.name].current_tree(), read_tree(machine.root)
            wrong = {path for path, _ in recorded.items() ^ real.items()}
            assert not wrong, f"recorder.c has missed changes of {machine.name}: {sorted(wrong)}"


def with_note(promises, note):
    if note.kind == "project":
        return dataclasses.replace(promises, projects=promises.projects | {note.path})
    if note.kind == "index":
        return dataclasses.replace(promises, index=note.number)
    return dataclasses.replace(promises, is_done=promises.is_done or note.kind == "done")
