"""Takes a node out of its cluster, as doc/how-to/members.md and replace-node.md do."""
import re
import shutil
import tempfile
import time
from typing import Any

from . import health
from .commands import (SETTINGS, STATE, Refusal, attempt, is_installed, read_file, repeat, run,
                       write_file)


def evacuate(name: str, is_evacuated: bool, timeout: int) -> None:
    def find_held() -> list[str]:
        return [name for member in health.read_status()["members"]
                if member["name"] == name and member["held_addresses"] > 0]

    result = attempt("lbctl", "cluster", "evacuate", name) if not is_evacuated else None
    if result and result.returncode != 0:
        raise Refusal(f"{name} stays a member, because it can't be evacuated: {result.stderr}")
    if repeat(find_held, timeout):
        if result:
            run("lbctl", "cluster", "restore", name)
        raise Refusal(f"{name} stays a member, because no other node can serve some of its VIPs. "
                      f"{result.stderr.strip() if result else 'See `lbctl status`.'}")


def remove_member(name: str, is_online: bool, is_evacuated: bool, timeout: int) -> dict[str, Any]:
    """Runs on a member that stays. The evacuation lets open connections move, too."""
    if is_online:
        evacuate(name, is_evacuated, timeout)
    run("lbctl", "cluster", "remove", *([] if is_online else ["--force"]), name)
    return {"changed": True}


def recover(timeout: int) -> dict[str, Any]:
    """Makes the survivor of a pair a cluster of its own. Its lbtrafficd serves meanwhile."""
    def find_faults() -> list[str]:
        run("lbctl", "query", "/internal/ready")
        run("lbctl", "cluster", "list")
        return []

    run("systemctl", "stop", "lbstated")
    try:
        run("runuser", "-u", "lbstate", "--", "lbstated", "--recover", "--yes")
    finally:
        run("systemctl", "start", "lbstated")
    faults = repeat(find_faults, timeout)
    if faults:
        raise Refusal(faults[0])
    return {"changed": True}


def set_state_aside() -> str:
    """Moves the entries, because the state directory may be a mount point. Returns their folder."""
    entries = [path for path in STATE.glob("*") if path.name != "lost+found"]
    if not entries:
        return ""
    folder = tempfile.mkdtemp(prefix=time.strftime(f"{STATE.name}.old-%Y%m%d-"), dir=STATE.parent)
    for path in entries:
        shutil.move(str(path), folder)
    return folder


def stop_node(resets: bool) -> dict[str, Any]:
    """Runs on the node that has left. RESETS: it can then join again. Returns the OLD_STATE."""
    for daemon in "lbtrafficd", "lbstated":
        if is_installed(daemon):
            run("systemctl", "disable", "--now", daemon)
            attempt("systemctl", "reset-failed", daemon)  # It fails for a unit that hasn't failed.
    if is_installed("lbtrafficd"):
        run("lbtrafficd", "--cleanup")
    if not resets:
        return {"changed": True, "old_state": ""}
    # With these settings, an empty server wouldn't start, or would use an old token.
    text = read_file(SETTINGS)
    edited = re.sub(r"(?m)^[ \t]*(cluster-address|join)[ \t]*=", r"#\g<0>", text)
    if edited != text:
        write_file(SETTINGS, edited)
    return {"changed": True, "old_state": set_state_aside()}
