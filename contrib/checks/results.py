"""Counts the cases in the log of a test, as cmocka and pytest print them."""
import dataclasses
import re

CMOCKA_GROUP = re.compile(r"^\[=+\] (?:.*: )?Running (\d+) test")
CMOCKA_SUMMARY = re.compile(r"^\[=+\] .*test\(s\) run\.")
# "[  ERROR   ] --- TEXT" is the message of an assertion; any other is a failed set-up or tear-down.
CMOCKA_CASE = re.compile(r"^\[ +(OK|FAILED|ERROR|SKIPPED) +\] (?!---)(.*)")
PYTEST_SUMMARY = re.compile(r"^=+ short test summary info =+$")
PYTEST_CASE = re.compile(r"^(PASSED|FAILED|ERROR|SKIPPED) (?:\[(\d+)\] )?(.*)")
TIMES = re.compile(r"^test/limit: ([\d.]+) s, ([\d.]+) \+ ([\d.]+) s of processor time$", re.M)
CAUSE = re.compile(r"^\[  ERROR   \]|^E  |^FAIL:|(WARNING|ERROR): \w*Sanitizer|runtime error:|"
                   r"Assertion .* failed")


@dataclasses.dataclass
class Result:
    n_passed: int = 0
    n_failed: int = 0
    skips: list[str] = dataclasses.field(default_factory=list)  # What the log says of each.

    def add(self, outcome: str, text: str) -> None:
        if outcome in ("OK", "PASSED"):
            self.n_passed += 1
        elif outcome == "SKIPPED":
            self.skips.append(text)
        else:
            self.n_failed += 1

    def n_cases(self) -> int:
        return self.n_passed + self.n_failed + len(self.skips)


def count(log: str, verdict: str) -> Result:
    """VERDICT is Automake's: PASS, SKIP, or another word for a failure.

    A log without cases counts as one. A program that fails while none of its cases does, as after
    a crash, counts as one failure. So does one that ends before its last case.
    """
    result = Result()
    n_announced = 0
    pattern: re.Pattern[str] | None = None
    lines = [line for line in log.splitlines() if line and not TIMES.match(line)]
    for line in lines:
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

    if verdict == "SKIP":
        if not result.skips:
            said = [line for line in lines if not line.startswith("SKIP ")]  # Automake's own line.
            result.skips.append(said[-1] if said else "no reason is given")
    elif verdict != "PASS" or result.n_cases() < n_announced:
        result.n_failed = max(result.n_failed, 1)
    elif result.n_cases() == 0:
        result.n_passed = 1
    return result


def seconds(log: str) -> tuple[float, float]:
    """Returns the time that a test took, and its processor time; zeros if the log lacks them."""
    match = TIMES.search(log)
    return (float(match[1]), float(match[2]) + float(match[3])) if match else (0, 0)


def excerpt(log: str, n_lines: int) -> str:
    """Returns at most N_LINES around the first cause of a failure, or else the end of LOG."""
    lines = log.splitlines()
    first = next((i for i, line in enumerate(lines) if CAUSE.search(line)), len(lines))
    start = max(0, min(first - n_lines // 3, len(lines) - n_lines))
    return "\n".join(line[:400] for line in lines[start:start + n_lines])
