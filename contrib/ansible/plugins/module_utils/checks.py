"""Writes and deletes the files of local checks, which lbtrafficd-check(8) describes."""
import grp
import json
import pathlib
import pwd
import re
import tempfile
from typing import Any

from .commands import Refusal, attempt, is_installed, one_line, read_file, run, write_file

FOLDER = pathlib.Path("/etc/lbstate/checks")
KEYS = ("program", "user", "group", "interval", "timeout", "fall", "rise", "failure")
FAILURES = ("fault", "rank", "role")
SIZE_MAX = 8192
NUMBERS = {"interval": (r"\d+(\.\d{1,3})?", 86400), "timeout": (r"\d+(\.\d{1,3})?", 86400),
           "fall": (r"\d+", 2**31 - 1), "rise": (r"\d+", 2**31 - 1)}


def check_name(name: str) -> None:
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,63}", name):
        raise Refusal(f"The name {name!r} in lbstate_checks must have 1 to 64 letters, digits, "
                      "dots, dashes and underscores, and begin with a letter or a digit.")


def render(name: str, check: Any) -> str:
    what = f"lbstate_checks.{name}"
    if not isinstance(check, dict) or not check.get("program") or not check.get("user"):
        raise Refusal(f"{what} needs a program and a user.")
    for key in check:
        if key not in KEYS:
            raise Refusal(f"{what} has the unknown key {key}. The keys are {', '.join(KEYS)}.")
    values = {key: one_line(f"{what}.{key}", check[key]) for key in KEYS if key in check}
    for key, (pattern, most) in NUMBERS.items():
        value = values.get(key, "1")
        if not re.fullmatch(pattern, value, re.ASCII) or not 0 < float(value) <= most:
            raise Refusal(f"{what}.{key} must be a number above 0 and up to {most}, not {value}.")
    if values.get("failure", FAILURES[0]) not in FAILURES:
        raise Refusal(f"{what}.failure must be one of {', '.join(FAILURES)}.")
    try:
        pwd.getpwnam(values["user"])
        if "group" in values:
            grp.getgrnam(values["group"])
    except KeyError as error:
        raise Refusal(f"This machine lacks the user or the group of {what}.") from error
    text = "".join(f"{key.upper()}={value}\n" for key, value in values.items())
    if len(text.encode()) > SIZE_MAX:
        raise Refusal(f"{what} is longer than {SIZE_MAX} bytes. Put the program into a file.")
    return text


def try_edit(name: str, text: str) -> None:
    """An edit that fails on every node would end the service of the check's VIPs."""
    if not (FOLDER / name).exists() or attempt("lbtrafficd-check", name).returncode != 0:
        return
    with tempfile.TemporaryDirectory(prefix=".", dir=FOLDER.parent) as folder:
        write_file(pathlib.Path(folder, name), text, 0o600)
        result = attempt("lbtrafficd-check", f"--folder={folder}", name)
    if result.returncode != 0:
        raise Refusal(f"The check {name} passes, but would fail after the edit, so no check was "
                      f"changed: {(result.stdout + result.stderr).strip()}")


def write(checks: dict[str, Any], tries: bool, is_preview: bool) -> dict[str, Any]:
    """Returns LINES that describe the changes, also those of delete()."""
    for name in checks:
        check_name(name)
    texts = {name: render(name, check) for name, check in checks.items() if check is not None}
    if texts and is_installed("lbtrafficd") and not is_installed("lbtrafficd-check"):
        raise Refusal("lbstate_checks needs lbstate 0.6.0 or later. Upgrade this node first.")
    texts = {name: text for name, text in texts.items() if text != read_file(FOLDER / name)}
    lines = [*(f"To write: {FOLDER / name}" for name in texts),
             *(f"To delete: {FOLDER / name}" for name in to_delete(checks))]
    if is_preview or not texts:
        return {"lines": lines}
    for name, text in texts.items() if tries else ():
        try_edit(name, text)
    FOLDER.mkdir(0o755, exist_ok=True)
    for name, text in texts.items():
        write_file(FOLDER / name, text, 0o600)  # A program's arguments may have a password.
    return {"changed": True, "lines": lines}


def to_delete(checks: dict[str, Any]) -> list[str]:
    return [name for name, check in checks.items() if check is None and (FOLDER / name).exists()]


def find_used() -> set[str]:
    used: set[str] = set()

    def note(mapping: dict[str, Any]) -> None:
        used.update(name.strip() for name in (mapping.get("traffic.local_checks") or "").split(","))

    json.loads(run("lbctl", "export"), object_hook=note)
    return used


def delete(checks: dict[str, Any]) -> dict[str, Any]:
    for name in checks:
        check_name(name)
    names = to_delete(checks)
    used = sorted(find_used().intersection(names)) if names else []
    if used:
        raise Refusal(f"No check was deleted, because the traffic.local_checks of a record still "
                      f"has {', '.join(used)}.")
    for name in names:
        (FOLDER / name).unlink()
    return {"changed": bool(names)}
