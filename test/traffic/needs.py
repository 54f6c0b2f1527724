"""Skips a test for what the machine lacks."""
import pathlib
import shutil

import pytest

from lab import has_bridge_netfilter


def require(*programs):
    for program in programs:
        if not shutil.which(program) and not shutil.which(program, path="/usr/sbin"):
            pytest.skip(f"{program} is missing: contrib/setup installs it")


def require_bridge_netfilter():
    if not has_bridge_netfilter():
        pytest.skip("the module br_netfilter isn't loaded")


def is_root():
    """False: the lab has made a user namespace."""
    return pathlib.Path("/proc/self/uid_map").read_text().split()[2] != "1"
