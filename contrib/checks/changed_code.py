"""Finds the C files and headers that clang-tidy must see again. contrib/lint runs it as a program,
which prints those of the current folder's checkout that have changed since its argument."""
import io
import pathlib
import subprocess
import sys
import tarfile

import comments


def since(top: pathlib.Path, commit: str) -> list[str]:
    """Returns the files whose code no file had in COMMIT.

    So it leaves out a file that was moved, or whose comments or includes alone have changed.
    """
    def git(*arguments: str) -> bytes:
        return subprocess.check_output(["git", *arguments], cwd=top)

    def c_files(*arguments: str) -> list[str]:
        return git(*arguments, "--", "*.c", "*.h").decode().split("\0")[:-1]

    differing = ["diff", "-z", "--name-only", "--no-renames", commit]
    old_code = set()
    if old_files := c_files(*differing, "--diff-filter=a"):
        with tarfile.open(fileobj=io.BytesIO(git("archive", commit, *old_files))) as archive:
            old_code = {comments.for_tidy(file.read()) for member in archive
                        if member.isfile() and (file := archive.extractfile(member))}
    new_files = [*c_files(*differing, "--diff-filter=d"),
                 *c_files("ls-files", "-z", "--others", "--exclude-standard")]
    return sorted(file for file in new_files
                  if comments.for_tidy((top / file).read_bytes()) not in old_code)


if __name__ == "__main__":
    for name in since(pathlib.Path.cwd(), sys.argv[1]):
        print(name)
