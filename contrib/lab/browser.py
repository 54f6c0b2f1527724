"""Debian's Chromium without a window on a host of a lab, driven by its DevTools protocol."""
import base64
import contextlib
import json
import os
import pathlib
import re
import select
import subprocess
from collections.abc import Iterator
from typing import Any

from lab import LIMIT_S, Argument, Daemon, Failure, Host, wait_for

# Chromium reads the protocol from descriptor 3, and writes it to 4.
WITH_PIPES = 'exec "$@" 3<&0 4>&1 </dev/null >&2'
# Its sandbox refuses root. It sees only our own page, in a network without a way out.
OPTIONS = ("--remote-debugging-pipe", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
           "--no-proxy-server", "--hide-scrollbars", "--font-render-hinting=none")
KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32}


def start_proxy(host: Host, label: str, *command: Argument) -> tuple[Daemon, str]:
    """Starts `lbctl ui` or `incus webui`. Returns it, and the link that it prints."""
    daemon = Daemon(host, label, *command)
    daemon.log.write_text("")
    daemon.start()
    found = wait_for(f"the link of {label}",
                     lambda: re.search(r"(http://127\S+)\n", daemon.log.read_text()))
    return daemon, found[1]


class Browser:
    """One tab. ERRORS collects its uncaught exceptions, and the violations of its policy."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdin and process.stdout
        self.commands, self.replies = process.stdin, process.stdout
        self.unread = b""
        self.last_id = 0
        self.errors: list[str] = []
        self.session: dict[str, str] = {}
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        self.call("Runtime.enable")
        self.call("Log.enable")
        self.call("Emulation.setFocusEmulationEnabled", enabled=True)

    def receive(self) -> Any:
        while b"\0" not in self.unread:
            assert select.select([self.replies], [], [], LIMIT_S)[0], "Chromium doesn't answer"
            part = os.read(self.replies.fileno(), 1 << 20)
            assert part, "Chromium has ended"
            self.unread += part
        text, self.unread = self.unread.split(b"\0", 1)
        return json.loads(text)

    def call(self, method: str, **parameters: object) -> Any:
        self.last_id += 1
        command = {"id": self.last_id, "method": method, "params": parameters, **self.session}
        self.commands.write(json.dumps(command).encode() + b"\0")
        self.commands.flush()
        while (message := self.receive()).get("id") != self.last_id:
            event = message.get("params", {})
            if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
                self.errors.append(json.dumps(event))
        if "error" in message:
            raise Failure(f"{method}: {message['error']}")
        return message["result"]

    def run(self, expression: str) -> Any:
        """Returns the value of JavaScript, or of its promise. Raises Failure for an exception."""
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True,
                           awaitPromise=True)
        if "exceptionDetails" in result:
            raise Failure(f"{expression}: {result['result'].get('description')}")
        return result["result"].get("value")

    def open(self, link: str) -> None:
        self.run("window.isFormerPage = true")
        self.call("Page.navigate", url=link)
        wait_for("the next page", lambda: bool(self.run("!window.isFormerPage")))

    def texts(self, selector: str) -> list[str]:
        """Returns the text of each element that matches, with single blanks."""
        texts = self.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                         ".map(each => each.innerText)")
        return [" ".join(text.split()) for text in texts]

    def await_text(self, selector: str, *parts: str) -> str:
        """Waits until an element that matches has all PARTS. Returns its text."""
        def attempt() -> str:
            assert not self.errors, self.errors
            texts = self.texts(selector)
            for text in texts:
                if all(part in text for part in parts):
                    return text
            raise Failure(f"{texts} on the page {self.texts('body')!r:.3000}")
        return wait_for(f"{parts} in {selector}", attempt, 0.1)

    def click(self, selector: str) -> None:
        self.run(f"document.querySelector({json.dumps(selector)}).click()")

    def press(self, *keys: str) -> None:
        """A key is a character, or one of KEY_CODES."""
        for key in keys:
            text = key if len(key) == 1 else "\r" if key == "Enter" else ""
            for kind in ("keyDown", "keyUp"):
                self.call("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                          windowsVirtualKeyCode=KEY_CODES.get(key, 0))

    def set_screen(self, width: int, height: int, scheme: str = "light") -> None:
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def screenshot(self, file: pathlib.Path) -> None:
        file.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))


@contextlib.contextmanager
def running_browser(host: Host) -> Iterator[Browser]:
    home = host.lab.folder / "chromium"
    home.mkdir()
    with host.entered(), host.log("chromium").open("a") as log:
        process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "sh", "-c", WITH_PIPES, "sh",
             "chromium-headless-shell", *OPTIONS, f"--user-data-dir={home}"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
            env={"PATH": os.environ["PATH"], "HOME": str(home), "TMPDIR": str(home), "TZ": "UTC"})
    assert process.stdin
    try:
        yield Browser(process)
    finally:
        # It ends when its input does.
        with contextlib.suppress(OSError):
            process.stdin.close()
        try:
            process.wait(LIMIT_S)
        finally:
            process.kill()
