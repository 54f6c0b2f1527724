"""build-check/ has the builds and the logs of the last run, and results/ of all runs."""
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping

RESULTS = "results"
RELEASES = "release"  # The names of the earlier releases' builds and of their logs begin so.
PREFIX = "lbstate-check-"


def prepare(top: pathlib.Path, hashes: Mapping[str, str], keeps_builds: bool) -> pathlib.Path:
    """Returns the folder. HASHES has those of the files that the builds depend on.

    With KEEPS_BUILDS, the earlier releases stay. So do the other builds, if only C files have
    changed since the last call.

    Autotools can't build in a path with spaces or signs of the shell. Then build-check is a link
    to a folder in /var/tmp.
    """
    work = top / "build-check"
    if work.is_symlink() and not (work.readlink().name.startswith(PREFIX) and work.is_dir()):
        work.unlink()  # What it leads to isn't this program's to empty.
    if not work.exists():
        if re.fullmatch(r"[A-Za-z0-9_./+-]+", str(top)):
            work.mkdir()
        else:
            work.symlink_to(tempfile.mkdtemp(prefix=PREFIX, dir="/var/tmp"))
    work = work.resolve()
    stamp = work / "hashes"
    old = json.loads(stamp.read_text()) if stamp.exists() else None
    changed = {file for file, _ in (old or {}).items() ^ hashes.items()}
    if keeps_builds and old is not None and all(is_module(file, hashes) for file in changed):
        # make goes by times, and the last run may have compiled its older copy after the edit.
        ended = max((log.stat().st_mtime for log in work.glob("*.log")), default=0)
        for file in changed:
            if (top / file).stat().st_mtime <= ended + 1:  # The archive has whole seconds.
                (top / file).touch()
    else:
        stamp.unlink(missing_ok=True)
        for path in work.iterdir():
            if path.name != RESULTS and not (keeps_builds and path.name.startswith(RELEASES)):
                remove(path)
    stamp.write_text(json.dumps(dict(hashes)))
    (work / RESULTS).mkdir(exist_ok=True)
    return work


def is_module(file: str, hashes: Mapping[str, str]) -> bool:
    """A library would keep the object of a deleted file, and the generator writes headers."""
    return file.endswith(".c") and file in hashes and not file.startswith("src/generate/")


def remove(path: pathlib.Path) -> None:
    if path.is_symlink() or not path.is_dir():
        path.unlink()
    else:
        # An interrupted distcheck leaves read-only folders.
        subprocess.run(["chmod", "-R", "u+w", path], check=True)
        shutil.rmtree(path)
