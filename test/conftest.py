"""What pytest adds to each test in Python. Run pytest in a build folder, with one file."""
import contextlib
import sys

import pytest

SKIPPED = 77  # The exit code that Automake and contrib/lab have for it.

sys.dont_write_bytecode = True


class Failed(Exception):
    """A test has failed while a context of keep() was open."""


def open_contexts(request):
    n_failed = request.session.testsfailed
    with contextlib.suppress(Failed), contextlib.ExitStack() as stack:
        yield stack.enter_context
        if request.session.testsfailed > n_failed:
            raise Failed


@pytest.fixture(scope="module")
def keep(request):
    """keep(CONTEXT) enters a context manager until the last test of the file has ended.

    pytest doesn't tell a fixture of a failure. This one does, so that a cluster prints its logs.
    """
    yield from open_contexts(request)


@pytest.fixture
def keep_for_test(request):
    """As keep(), until the end of one test."""
    yield from open_contexts(request)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """contrib/lab serves other programs, too, so it exits where a test would skip."""
    report = (yield).get_result()
    if call.excinfo and call.excinfo.errisinstance(SystemExit):
        if call.excinfo.value.code == SKIPPED:
            report.outcome = "skipped"
            report.longrepr = (str(item.path), item.location[1] + 1, "the reason is printed above")


def pytest_sessionfinish(session, exitstatus):
    outcomes = session.config.pluginmanager.get_plugin("terminalreporter").stats
    is_good = exitstatus in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED)
    if is_good and outcomes.get("skipped") and not outcomes.get("passed"):
        session.exitstatus = SKIPPED
