"""The three outcomes of a scenario with real timers: passed, failed and void.

contrib/check counts the lines that this module prints.
"""
MAX_REPETITIONS = 2


class Void(Exception):
    """STALL, a measured stalls.Stall, explains WHAT went wrong. So the run proves nothing."""

    def __init__(self, what, stall):
        assert stall.seconds > 0, f"no stall explains this: {what}"
        super().__init__(f"{what}, and {stall}")


def note_passed(name):
    print(f"\nSCENARIO passed: {name}", flush=True)


def note_void(name, void):
    print(f"\nSCENARIO void: {name}: {' '.join(str(void).split())}", flush=True)


def repeat_if_void(name, scenario, notes_passed=True):
    """Returns the result of SCENARIO, and runs it again only if it raises Void.

    A scenario that is void each time fails, because nothing has shown that the product works.
    Without NOTES_PASSED, the scenario prints the lines of its passed steps itself.
    """
    for _ in range(1 + MAX_REPETITIONS):
        try:
            result = scenario()
        except Void as void:
            note_void(name, void)
        else:
            if notes_passed:
                note_passed(name)
            return result
    raise AssertionError(f"{name} was void {1 + MAX_REPETITIONS} times")
