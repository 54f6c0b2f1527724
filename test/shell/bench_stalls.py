"""The benchmark reports a stall of the machine, and doesn't take its own load for one."""
import os
import signal
import time

import stalls
from stalls import Stall

PAUSE = 0.3


def test_a_pause_of_all_processors_is_one_stall():
    """To the watching processes, SIGSTOP looks like a pause of the machine."""
    with stalls.watch() as watch:
        assert len(watch.processes) == len(os.sched_getaffinity(0))
        for process in watch.processes:
            process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        begin = time.monotonic()
        time.sleep(PAUSE)
        for process in watch.processes:
            process.send_signal(signal.SIGCONT)
    # A wait for the processor just before the stop moves the stall, but doesn't shorten it.
    found = [stall for stall in watch.stalls if stall.end - stall.begin > PAUSE - 0.05
             and stall.begin < begin + 0.05]
    assert found and watch.stalls == stalls.merge(watch.stalls), (begin, watch.stalls)


def test_waits_for_the_processor_are_no_stall():
    assert stalls.stall_of(5, 5.021, queued=0) is None
    assert stalls.stall_of(5, 5.5, queued=0.47) is None
    assert stalls.stall_of(5, 5.5, queued=0.25) == Stall(5 + stalls.INTERVAL, 5.25)


def test_the_report_names_the_cell():
    found = stalls.merge([Stall(7, 7.03), Stall(2.05, 2.12), Stall(2, 2.1), Stall(2.01, 2.04)])
    text = stalls.describe(found, [(1, "etcd, get"), (3, "lbstate, get"), (4, "etcd, list")])
    assert text == ("- stalls of the machine itself, from 20 ms: 2, 150 ms in all\n"
                    "  - 120 ms, during or before: lbstate, get\n"
                    "  - 30 ms\n"), text
    assert stalls.describe([], []) == "- stalls of the machine itself, from 20 ms: 0\n"
