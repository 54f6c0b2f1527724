"""A job is one command of a run: a test, a linter, or a build that others need."""
import dataclasses
import enum
import pathlib
from collections.abc import Iterable, Mapping, Sequence

Argument = str | pathlib.Path


class Kind(enum.Enum):
    COMPILING = "runs a compiler or a linter"
    TIMED = "has real timers"
    UNTIMED = "passes however slowly it runs"
    ALONE = "needs the machine for itself"


@dataclasses.dataclass(eq=False)
class Job:
    """NAME is unique in a run, and names the log and the line of test/times.

    A check counts as a test. Any other job prepares something, and only its failure counts.
    """
    name: str
    kind: Kind
    command: Sequence[Argument]
    folder: pathlib.Path
    needs: Sequence["Job"] = ()
    env: Mapping[str, str] = dataclasses.field(default_factory=dict)  # Added to the environment.
    is_check: bool = True
    test: str = ""  # Of a test program, as make names it. Its log has the results of its cases.
    reads: Sequence[str] = ("*",)  # Patterns for sources.Sources.hash().
    # A build of test programs gets them as further arguments. Its times are those of one program.
    programs: Sequence[str] = ()
    maker: "Job | None" = None  # The build that has TEST among its PROGRAMS.
    lock: str = ""  # Jobs with the same lock run one after the other.
    # Of a job whose work differs at each run, on a core of 2 GHz. test/times has no line for it.
    expected_cpu_s: float | None = None

    @property
    def n_units(self) -> int:
        return max(len(self.programs), 1)


def with_needs(checks: Iterable[Job]) -> list[Job]:
    """Returns CHECKS and all that they need, each job after its needs.

    It also sets the PROGRAMS of their makers, so that no other test program is built.
    """
    jobs: dict[Job, None] = {}
    programs: dict[Job, list[str]] = {}

    def add(job: Job) -> None:
        if job not in jobs:
            for need in job.needs:
                add(need)
            if job.maker:
                programs.setdefault(job.maker, []).append(job.test)
            jobs[job] = None

    for check in checks:
        add(check)
    for maker, names in programs.items():
        maker.programs = names
    return list(jobs)
