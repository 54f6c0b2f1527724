"""The measured processor time and duration of each job, as test/times has them."""
import dataclasses
import pathlib
import statistics
from typing import NamedTuple

from jobs import Job, Kind

HEADING = """\
# The processor time and the duration of each job of contrib/check, in seconds.
# `contrib/check --renew-times` writes this file. The speed says how many times as fast as
# a core of 2 GHz the measuring machine was.
"""
MIN_COMPARED_S = 2  # Shorter times say little about the speed of a machine.


class Time(NamedTuple):
    cpu_s: float
    wall_s: float

    def slowed(self, factor: float) -> "Time":
        """On a machine that is FACTOR times as slow. The time for waiting stays the same."""
        return Time(self.cpu_s * factor, self.wall_s + min(self) * (factor - 1))


UNKNOWN = {Kind.COMPILING: Time(60, 30), Kind.TIMED: Time(10, 20), Kind.UNTIMED: Time(10, 10),
           Kind.ALONE: Time(300, 300)}


@dataclasses.dataclass
class Times:
    entries: dict[str, Time] = dataclasses.field(default_factory=dict)  # By the names of jobs.
    speed: float = 1

    @classmethod
    def read(cls, file: pathlib.Path) -> "Times":
        """Of several lines for one job, the last one holds."""
        times = cls()
        for line in file.read_text().splitlines() if file.exists() else []:
            match line.partition("#")[0].split():
                case []:
                    pass
                case ["speed", speed]:
                    times.speed = float(speed)
                case [cpu_s, wall_s, name]:
                    times.entries[name] = Time(float(cpu_s), float(wall_s))
                case _:
                    raise ValueError(f"{file} has a wrong line: {line}")
        return times

    def write(self, file: pathlib.Path) -> None:
        file.write_text(f"{HEADING}speed {self.speed:.2f}\n" + "".join(
            format_line(name, time) for name, time in sorted(self.entries.items())))

    def of(self, job: Job) -> Time:
        if job.expected_cpu_s is not None:  # It keeps two cores busy.
            return Time(job.expected_cpu_s / self.speed, job.expected_cpu_s / self.speed / 2)
        # On Debian 13, the machine's own builds have dqlite.
        time = self.entries.get(job.name) or self.entries.get(job.name.replace("/", "-dqlite/", 1))
        if not time:
            return UNKNOWN[job.kind]
        return Time(time.cpu_s * job.n_units, time.wall_s * job.n_units)

    def slowdown(self, measured: "Times") -> float:
        """How many times as slow the machine of MEASURED is. The median ignores changed jobs."""
        ratios = [time.cpu_s / self.entries[name].cpu_s for name, time in measured.entries.items()
                  if name in self.entries and self.entries[name].cpu_s >= MIN_COMPARED_S]
        return statistics.median(ratios) if ratios else 1

    def renewed(self, measured: "Times", names: set[str]) -> "Times":
        """Returns the times of the jobs NAMES on the machine of MEASURED, which may lack some."""
        factor = self.slowdown(measured)
        entries = {name: time.slowed(factor) for name, time in self.entries.items()}
        return Times({name: time for name, time in (entries | measured.entries).items()
                      if name in names}, self.speed / factor)


def format_line(name: str, time: Time) -> str:
    digits = 2 if max(time) < 10 else 0 if min(time) >= 100 else 1
    return f"{time.cpu_s:6.{digits}f} {time.wall_s:6.{digits}f} {name}\n"
