"""Runs the jobs that the queue admits, with logs and time limits, and measures them."""
import contextlib
import dataclasses
import os
import pathlib
import select
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Iterable

from jobs import Job, with_needs
from kept import Kept
from schedule import Queue
from summary import Summary
from times import Time, Times, format_line

N_CORES = len(os.sched_getaffinity(0))
LIMIT_S = 2 * 3600  # For a job that hangs.
PROGRESS_S = 20
N_SHOWN = 3  # Of the running jobs.
MIN_PROGRAMS = 10  # For fewer, make's own time would count as that of the programs.
MEASURE = pathlib.Path(__file__).with_name("measure.py")


@dataclasses.dataclass
class Started:
    job: Job
    process: subprocess.Popen[bytes]
    began: float
    is_repeated: bool  # An earlier run has left its files.


class Run:
    """The logs go to WORK, and the measured times to the file MEASURED."""

    def __init__(self, work: pathlib.Path, measured: pathlib.Path, times: Times, summary: Summary,
                 kept: Kept | None = None) -> None:
        self.work = work
        self.measured_file = measured
        self.measured = Times()
        self.queue = Queue(times, N_CORES)
        self.summary = summary
        self.kept = kept
        self.started: dict[int, Started] = {}  # By the descriptors of the processes.
        self.deadlines_s: dict[Job, float] = {}
        self.dropped: list[Job] = []
        self.next_progress_s: float = PROGRESS_S

    def add(self, checks: Iterable[Job], optional: Iterable[Job] = (),
            deadline_s: float = 0) -> None:
        """One of OPTIONAL is dropped if it wouldn't end within DEADLINE_S of the beginning."""
        self.deadlines_s |= dict.fromkeys(optional, deadline_s)
        self.queue.add(with_needs([*checks, *self.deadlines_s]), last=self.deadlines_s)

    def wait(self, awaited: Job | None = None) -> bool:
        """Runs jobs until AWAITED has ended, or else all. Returns whether AWAITED has passed."""
        while awaited not in self.queue.ended and (self.queue.waiting or self.started):
            admitted = self.queue.admit()
            for job in admitted:
                self.begin(job)
            if self.started and not admitted:
                for descriptor in select.select(list(self.started), [], [], 1)[0]:
                    self.end(descriptor)
            self.show_progress()
        return awaited is not None and self.queue.ended[awaited]

    def file(self, job: Job, suffix: str) -> pathlib.Path:
        return self.work / f"{job.name}.{suffix}"

    def begin(self, job: Job) -> None:
        end_s = self.summary.elapsed_s() + self.queue.time(job).wall_s
        if end_s > self.deadlines_s.get(job, end_s):
            self.dropped.append(job)
            self.queue.end(job, False)
            return
        if not job.test:
            self.summary.say(job.name)
        log = self.file(job, "log")
        log.parent.mkdir(parents=True, exist_ok=True)
        is_repeated = log.exists()
        command = [*map(str, job.command), *job.programs]
        # timeout passes a signal on to all processes of the job, also when this one is killed.
        wrapper = ["setpriv", "--pdeathsig", "TERM", "timeout", "--kill-after=30", str(LIMIT_S),
                   sys.executable, "-IS", str(MEASURE), str(self.file(job, "cpu"))]
        with log.open("w") as output:
            settings = [f"{name}={value}" for name, value in job.env.items()]
            print(shlex.join(["env", "-C", str(job.folder), *settings, *command]), file=output,
                  flush=True)
            process = subprocess.Popen([*wrapper, *command], cwd=job.folder, stdout=output,
                                       stderr=output, stdin=subprocess.DEVNULL,
                                       env={**os.environ, **job.env})
        self.started[os.pidfd_open(process.pid)] = Started(job, process, time.monotonic(),
                                                           is_repeated)

    def end(self, descriptor: int) -> None:
        started = self.started.pop(descriptor)
        os.close(descriptor)
        job, status = started.job, started.process.wait()
        wall_s = time.monotonic() - started.began
        output = self.file(job, "log").read_text(errors="replace").partition("\n")[2]
        result = self.summary.judge(job, status, output)
        self.queue.end(job, status == 0 and not result.n_failed)
        if self.kept and job.is_check:
            self.kept.put(job, result)
        # A set-up without output had nothing to do, and a repeated build had less than usual.
        is_usual = job.is_check or (output and not started.is_repeated and
                                    not 0 < len(job.programs) < MIN_PROGRAMS)
        if status == 0 and is_usual and job.expected_cpu_s is None:
            cpu_s = float(self.file(job, "cpu").read_text())
            self.note_time(job, Time(cpu_s / job.n_units, wall_s / job.n_units))
        self.file(job, "cpu").unlink(missing_ok=True)

    def note_time(self, job: Job, measured: Time) -> None:
        self.measured.entries[job.name] = measured
        self.queue.slowdown = self.queue.times.slowdown(self.measured)
        with self.measured_file.open("a") as file:
            file.write(format_line(job.name, measured))

    def show_progress(self) -> None:
        if self.summary.elapsed_s() >= self.next_progress_s and self.started:
            self.next_progress_s = self.summary.elapsed_s() + PROGRESS_S
            names = [started.job.name for started in self.started.values()]
            more = f" and {len(names) - N_SHOWN} more" if len(names) > N_SHOWN else ""
            self.summary.say(f"  {len(self.queue.ended)} ended, {len(self.queue.waiting)} waiting, "
                             f"load {os.getloadavg()[0]:.1f}: {', '.join(names[:N_SHOWN])}{more}")

    def stop(self) -> None:
        """Ends the jobs that still run, and waits for them. They get no result."""
        for started in self.started.values():
            started.process.terminate()
        for descriptor, started in self.started.items():
            started.process.wait()
            os.close(descriptor)
            # timeout ends without passing a signal on that comes just after its fork.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(started.process.pid, signal.SIGTERM)
        self.started.clear()
