"""build-check/ has the builds and the logs of the last run, and results/ of all runs."""
import pathlib
import re
import shutil
import subprocess
import tempfile

RESULTS = "results"
PREFIX = "lbstate-check-"


def prepare(top: pathlib.Path, builds_hash: str, keeps_builds: bool) -> pathlib.Path:
    """Returns the folder. With KEEPS_BUILDS, the builds stay if they have the same BUILDS_HASH.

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
    stamp = work / "hash"
    if not (keeps_builds and stamp.exists() and stamp.read_text() == builds_hash):
        stamp.unlink(missing_ok=True)
        for path in work.iterdir():
            if path.name != RESULTS:
                remove(path)
        stamp.write_text(builds_hash)
    (work / RESULTS).mkdir(exist_ok=True)
    return work


def remove(path: pathlib.Path) -> None:
    if path.is_symlink() or not path.is_dir():
        path.unlink()
    else:
        # An interrupted distcheck leaves read-only folders.
        subprocess.run(["chmod", "-R", "u+w", path], check=True)
        shutil.rmtree(path)
