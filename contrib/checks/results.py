"""Counts the cases in the log of a test, as cmocka and pytest print them, and its scenarios."""
import dataclasses
import re

SKIPPED = 77  # An exit code.

CMOCKA_GROUP = re.compile(r"^\[=+\] (?:.*: )?Running (\d+) test")
CMOCKA_SUMMARY = re.compile(r"^\[=+\] .*test\(s\) run\.")
# "[  ERROR   ] --- TEXT" is the message of an assertion; any other is a failed set-up or tear-down.
CMOCKA_CASE = re.compile(r"^\[ +(OK|FAILED|ERROR|SKIPPED) +\] (?!---)(.*)")
PYTEST_SUMMARY = re.compile(r"^=+ short test summary info =+$")
PYTEST_CASE = re.compile(r"^(PASSED|FAILED|ERROR|SKIPPED) (?:\[(\d+)\] )?(.*)")
SCENARIO = re.compile(r"^SCENARIO (passed|void): (.*)", re.M)  # Of test/traffic/scenarios.py.
CAUSE = re.compile(r"^\[  ERROR   \]|^E  |^FAIL:|(WARNING|ERROR): \w*Sanitizer|runtime error:|"
                   r"Assertion .* failed")


@dataclasses.dataclass
class Result:
    n_passed: int = 0
    n_failed: int = 0
    skips: list[str] = dataclasses.field(default_factory=list)  # What the log says of each.
    n_scenarios: int = 0  # The runs that could have been void, with those that were.
    voids: list[str] = dataclasses.field(default_factory=list)

    def add(self, outcome: str, text: str) -> None:
        if outcome in ("OK", "PASSED"):
            self.n_passed += 1
        elif outcome == "SKIPPED":
            self.skips.append(text)
        else:
            self.n_failed += 1

    def n_cases(self) -> int:
        return self.n_passed + self.n_failed + len(self.skips)


def count(log: str, status: int, has_cases: bool = True) -> Result:
    """STATUS is the exit code. Without HAS_CASES, the cases in LOG belong to another run.

    A log without cases counts as one. A program that fails while none of its cases does, as after
    a crash, counts as one failure. So does one that ends before its last case.
    """
    scenarios = SCENARIO.findall(log)
    result = Result(n_scenarios=len(scenarios),
                    voids=[text for outcome, text in scenarios if outcome == "void"])
    n_announced = 0
    pattern: re.Pattern[str] | None = None
    lines = [line for line in log.splitlines() if line]
    for line in lines if has_cases else []:
        if match := CMOCKA_GROUP.match(line):
            n_announced += int(match[1])
            pattern = CMOCKA_CASE
        elif CMOCKA_SUMMARY.match(line):
            pattern = None
        elif PYTEST_SUMMARY.match(line):
            pattern = PYTEST_CASE
        elif pattern is CMOCKA_CASE and (match := CMOCKA_CASE.match(line)):
            result.add(match[1], match[2])
        elif pattern is PYTEST_CASE and (match := PYTEST_CASE.match(line)):
            for _ in range(int(match[2] or 1)):
                result.add(match[1], match[3])

    if status == SKIPPED:
        if not result.skips:
            result.skips.append(lines[-1] if lines else "no reason is given")
    elif status != 0 or result.n_cases() < n_announced:
        result.n_failed = max(result.n_failed, 1)
    elif result.n_cases() == 0:
        result.n_passed = 1
    return result


def excerpt(log: str, n_lines: int) -> str:
    """Returns at most N_LINES around the first cause of a failure, or else the end of LOG."""
    lines = log.splitlines()
    first = next((i for i, line in enumerate(lines) if CAUSE.search(line)), len(lines))
    start = max(0, min(first - n_lines // 3, len(lines) - n_lines))
    return "\n".join(line[:400] for line in lines[start:start + n_lines])
