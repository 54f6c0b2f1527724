"""What the tests of contrib/check share."""
import pathlib

from jobs import Job, Kind
from plan import SETS, Plan
from run import Run
from summary import Summary
from times import Times

TOP = pathlib.Path(__file__).resolve().parents[2]


def small_plan(rest="", **sets):
    return Plan("budget_minutes = 30\nchoice_minutes = 30\nsetup_minutes = 0\n" +
                "".join(f"{name} = {sets.get(name, [])}\n" for name in SETS) +
                f"[releases]\n{rest}\n"
                "[[skips]]\ntest = 'known'\ntext = 'no disk'\nreason = 'why'\n")


def shell(name, script="true", folder=TOP, kind=Kind.TIMED, **fields):
    return Job(name, kind, ["sh", "-c", script], folder, **fields)


def make_run(work, plan=None, is_strict=True, kept=None):
    return Run(work, work / "times", Times(), Summary(plan or small_plan(), is_strict), kept)
