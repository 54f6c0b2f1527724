"""Programs other than those of this tree."""
import pathlib
import subprocess

import pytest

from cluster import CURRENT, Release

NO_HISTORY = 77  # An exit code of build-release.

NEXT = CURRENT._replace(lbstated="test/upgrade/lbstated-next")
# The commits of 0.1.0 with the schemas 1 and 2.
SCHEMA_1 = "6851fe7"
SCHEMA_2 = "e745865"
# The last commit with each version.
LAST_0_1_0 = "7c8247d"
LAST_0_2_0 = "91ce0af9"
LAST_0_3_0 = "7136f579"
LAST_0_4_0 = "4be8da33"
LAST_0_5_0 = "5f4f4c23"
LAST_0_6_0 = "57d47cc5"
PREVIOUS_SCHEMA = 8  # That of the commit which build-release names.
# That of this tree. It is the previous release's until a change needs a new one.
CURRENT_SCHEMA = 1 + len(list(pathlib.Path(__file__).parents[2].glob("src/schema/update-*.sql")))
HAS_NEW_SCHEMA = CURRENT_SCHEMA > PREVIOUS_SCHEMA


def build(*arguments):
    """Returns the folder. Skips the test without the git history."""
    script = pathlib.Path(__file__).with_name("build-release")
    result = subprocess.run([script, *arguments], capture_output=True, text=True)
    if result.returncode == NO_HISTORY:
        pytest.skip(result.stderr.strip())
    assert result.returncode == 0, result.stderr
    return result.stdout.strip()


def build_release(*commit):
    """Returns the previous release, or that of COMMIT."""
    return Release.in_folder(build(*commit))


def build_whole(*commit):
    """Returns a folder that also has lbtrafficd, liblbstate.so and lbstate/, its headers."""
    return pathlib.Path(build("--whole", *commit))


def build_lbctl(commit):
    """Returns the program. This is for a release whose daemon no test needs."""
    return build("--lbctl", commit) + "/lbctl"
