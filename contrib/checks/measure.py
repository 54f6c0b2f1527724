"""Runs a command, and writes its processor time to a file.

    measure.py FILE COMMAND...

The time includes that of daemons which leave their parent, because this process adopts them.
It kills those that outlive the command, so that they disturb no later test.
"""
import ctypes
import os
import resource
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36


def list_children() -> list[int]:
    try:
        with open(f"/proc/self/task/{os.getpid()}/children") as file:
            return [int(word) for word in file.read().split()]
    except FileNotFoundError:  # A kernel may lack that list.
        return []


def kill_children() -> None:
    """The children of a killed one are adopted in turn."""
    while children := list_children():
        for child in children:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)


def main(file: str, *command: str) -> int:
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("measure.py: this process can't adopt daemons")
    # The whole process group gets the signal, and the command may need time to clean up.
    signal.signal(signal.SIGTERM, lambda *_: None)
    child = os.posix_spawnp(command[0], command, os.environ,
                            setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))  # Python ignores them.
    ended, status = os.wait()
    while ended != child:
        ended, status = os.wait()
    kill_children()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    with open(file, "w") as output:
        print(usage.ru_utime + usage.ru_stime, file=output)
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
