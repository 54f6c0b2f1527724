"""Adds the results of a run, and prints them."""
import time

import results
from jobs import Job
from plan import Plan
from results import Result

MAX_VOID_PERCENT = 5


class Summary:
    def __init__(self, plan: Plan, is_strict: bool) -> None:
        """With IS_STRICT, a skip that PLAN doesn't allow is a failure."""
        self.plan = plan
        self.is_strict = is_strict
        self.began = time.monotonic()
        self.results: dict[Job, Result] = {}
        self.failures: list[str] = []

    def elapsed_s(self) -> float:
        return time.monotonic() - self.began

    def say(self, text: str) -> None:
        print(f"[{format_time(self.elapsed_s()):>5}] {text}", flush=True)

    def judge(self, job: Job, status: int, log: str) -> Result:
        """Adds the result of JOB, which has ended with the exit code STATUS."""
        result = self.results[job] = results.count(log, status, has_cases=bool(job.test))
        if not job.is_check:
            result.n_passed = 0
        if result.n_failed:
            self.say(f"FAILED: {job.name}.log\n{results.excerpt(log, 90)}")
            self.failures.append(f"FAILED: {job.name}.log\n{results.excerpt(log, 12)}")
        for text in list(result.skips):
            if self.is_strict and not self.plan.may_skip(job.test or job.name, text):
                result.skips.remove(text)
                result.n_failed += 1
                self.failures.append(f"FAILED: {job.name}.log has a skip that test/plan.toml "
                                     f"doesn't allow: {text}")
                self.say(self.failures[-1])
        return result

    def count_scenarios(self) -> tuple[int, int]:
        """Returns the void ones, and all."""
        return (sum(len(result.voids) for result in self.results.values()),
                sum(result.n_scenarios for result in self.results.values()))

    def is_too_void(self) -> bool:
        n_void, n_scenarios = self.count_scenarios()
        return 100 * n_void > MAX_VOID_PERCENT * n_scenarios

    def finish(self, closing: str) -> bool:
        """Prints the summary, with the sentence CLOSING. Returns whether the run has passed."""
        for job, result in self.results.items():
            for text in result.skips:
                print(f"skipped: {job.name}: {text}")
            for text in result.voids:
                print(f"void: {job.name}: {text}")
        for text in self.failures:  # They come once more, for a log that is cut short.
            print(text)
        n_void, n_scenarios = self.count_scenarios()
        if self.is_too_void():
            print(f"FAILED: {n_void} of {n_scenarios} scenarios were void, which is over "
                  f"{MAX_VOID_PERCENT} %. End other programs, and run it again.")
        elif n_scenarios:
            print(f"{n_void} of {n_scenarios} scenarios were void.")
        self.say(closing)
        n_passed = sum(result.n_passed for result in self.results.values())
        n_failed = sum(result.n_failed for result in self.results.values()) + self.is_too_void()
        print(f"{n_passed} passed, {n_failed} failed", flush=True)
        return n_failed == 0 and n_passed > 0


def format_time(seconds: float) -> str:
    return "{}:{:02}".format(*divmod(int(seconds), 60))
