"""Runs commands with logs and time limits, shows their progress, and adds the results."""
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Mapping, Sequence

import results
from plan import Plan

LIMIT_S = 3 * 3600  # For a step that hangs. One of a low priority may long get no processor.
PROGRESS_S = 20
SKIPPED = 77
UNIT_OF_WORK = re.compile(rb"^(  CC |  CCLD |PASS: |FAIL: |SKIP: |ERROR: )", re.M)

Argument = str | pathlib.Path
Job = Callable[[], object]


class Stopped(Exception):
    """The run was interrupted, so no further step begins."""


@dataclasses.dataclass
class Step:
    name: str
    log: pathlib.Path
    process: subprocess.Popen[bytes]
    n_tests: int

    def progress(self) -> str:
        n_done = len(UNIT_OF_WORK.findall(self.log.read_bytes()))
        if self.n_tests:
            return f"{self.name} ({n_done} of {self.n_tests} programs)"
        return f"{self.name} ({n_done} files)" if n_done else self.name


class Run:
    """One run of contrib/check. Its methods may be called from any thread."""

    def __init__(self, work: pathlib.Path, plan: Plan, is_strict: bool) -> None:
        """With IS_STRICT, a skip that PLAN doesn't allow is a failure."""
        self.work = work
        self.plan = plan
        self.is_strict = is_strict
        self.began = time.monotonic()
        self.n_passed = 0
        self.n_failed = 0
        self.skips: list[str] = []
        self.failures: list[str] = []
        self.steps: list[Step] = []
        self.lock = threading.RLock()
        self.stopped = threading.Event()
        threading.Thread(target=self.show_progress, daemon=True).start()

    def say(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        with self.lock:
            print(f"[{minutes:2}:{seconds:02}] {text}", flush=True)

    def show_progress(self) -> None:
        while not self.stopped.wait(PROGRESS_S):
            with self.lock:
                if self.steps:
                    self.say("  running: " + ", ".join(step.progress() for step in self.steps))

    def execute(self, name: str, command: Sequence[Argument], folder: pathlib.Path,
                env: Mapping[str, str] | None = None, n_tests: int = 0) -> tuple[int, str]:
        """Returns the exit code and the output of COMMAND. ENV is added to the environment."""
        log = self.work / f"{name}.log"
        # timeout passes a signal on to all processes of the step, also when this one is killed.
        wrapper = ["setpriv", "--pdeathsig", "TERM", "timeout", "--kill-after=30", str(LIMIT_S)]
        with self.lock, log.open("w") as output:
            if self.stopped.is_set():
                raise Stopped
            self.say(name)
            print(shlex.join(map(str, command)), file=output, flush=True)
            process = subprocess.Popen([*wrapper, *command], cwd=folder, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output,
                                       env={**os.environ, **(env or {})})
            step = Step(name, log, process, n_tests)
            self.steps.append(step)
        status = process.wait()
        with self.lock:
            self.steps.remove(step)
        if self.stopped.is_set():
            raise Stopped
        return status, log.read_text(errors="replace")

    def prepare(self, name: str, command: Sequence[Argument], folder: pathlib.Path,
                env: Mapping[str, str] | None = None) -> bool:
        """Runs a step that others need, such as a build. Only its failure or skip counts."""
        status, output = self.execute(name, command, folder, env)
        if status == SKIPPED:
            self.add(name, name, results.Result(skips=[output.splitlines()[-1]]), output)
        elif status != 0:
            self.add(name, name, results.Result(n_failed=1), output)
        return status == 0

    def check(self, name: str, command: Sequence[Argument], folder: pathlib.Path,
              env: Mapping[str, str] | None = None) -> bool:
        """Runs a step that counts as one test."""
        has_passed = self.prepare(name, command, folder, env)
        with self.lock:
            self.n_passed += has_passed
        return has_passed

    def add(self, test: str, log_name: str, result: results.Result, log: str) -> None:
        """Adds the RESULT of TEST. LOG is the text of the file LOG_NAME.log."""
        with self.lock:
            self.n_passed += result.n_passed
            self.n_failed += result.n_failed
            if result.n_failed:
                self.say(f"FAILED: {log_name}.log\n{results.excerpt(log, 90)}")
                self.failures.append(f"FAILED: {log_name}.log\n{results.excerpt(log, 12)}")
            for text in result.skips:
                if self.is_strict and not self.plan.may_skip(test, text):
                    self.n_failed += 1
                    self.failures.append(f"FAILED: {log_name}.log has a skip that test/plan.toml "
                                         f"doesn't allow: {text}")
                    self.say(self.failures[-1])
                else:
                    self.skips.append(f"skipped: {log_name}: {text}")

    def side_by_side(self, *queues: tuple[int, Sequence[Job]]) -> None:
        """Each queue has a niceness, and jobs that run one after the other."""
        def work(niceness: int, jobs: Sequence[Job]) -> None:
            os.nice(niceness)  # On Linux it concerns this thread, and the processes that it starts.
            for job in jobs:
                job()

        # An executor for each queue, because a thread can't take its niceness back.
        futures = [concurrent.futures.ThreadPoolExecutor(1).submit(work, *each) for each in queues]
        for future in concurrent.futures.as_completed(futures):
            future.result()

    def stop(self) -> None:
        """Ends the steps that still run, and waits for them."""
        with self.lock:
            self.stopped.set()
            processes = [step.process for step in self.steps]
        for process in processes:
            process.terminate()
        for process in processes:
            process.wait()
            # timeout ends without passing a signal on that comes just after its fork.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)
