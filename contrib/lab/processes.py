"""Starts and stops a daemon, and judges how it ends."""
import pathlib
import signal
import subprocess
from collections.abc import Sequence

from waiting import LIMIT_S

Argument = str | int | pathlib.Path
Process = subprocess.Popen[bytes]


class Daemon:
    """A command that can run again and again. Its output is added to LOG."""

    has_own_session = False  # True: the signals of the terminal don't reach it.

    def __init__(self, log: pathlib.Path, *command: Argument) -> None:
        self.log = log
        self.command: Sequence[Argument] = command
        self.process: Process | None = None

    def spawn(self, *command: Argument) -> Process:
        with self.log.open("a") as log:
            return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL,
                                    stdout=log, stderr=log, start_new_session=self.has_own_session)

    def start(self, *options: Argument) -> None:
        assert not self.process, f"{self.log.stem} runs already"
        self.process = self.spawn(*self.command, *options)

    def last_lines(self, n: int) -> list[str]:
        return self.log.read_text(errors="replace").splitlines()[-n:]

    def describe_end(self, status: int) -> str:
        return "\n".join([f"{self.log.stem} ended with {status}; its log ends with:",
                          *self.last_lines(40)])

    def running_process(self) -> Process:
        """Fails if the daemon has ended."""
        assert self.process, f"{self.log.stem} isn't started"
        assert self.process.poll() is None, self.describe_end(self.process.returncode)
        return self.process

    def send(self, how: signal.Signals) -> None:
        self.running_process().send_signal(how)

    def reap(self, expected: int = 0) -> None:
        """Sanitizers report through the exit status."""
        assert self.process
        status = self.process.wait(LIMIT_S)
        self.process = None
        assert status == expected, self.describe_end(status)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.send(how)
        self.reap(0 if how == signal.SIGTERM else -how)

    def kill(self) -> None:
        """Ends the process if there is one, and doesn't judge it."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None


def stop_together(daemons: Sequence[Daemon]) -> None:
    """Stops those of DAEMONS that are started. They wait side by side."""
    running = [daemon for daemon in daemons if daemon.process]
    for daemon in running:
        daemon.send(signal.SIGTERM)
    for daemon in running:
        daemon.reap()
