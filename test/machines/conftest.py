"""The fixtures of the tests with booted machines. README.md has their environment variables."""
import os
import pathlib

import pytest

from machine_site import running_site


def new_site():
    def folder(variable):
        return pathlib.Path(os.environ[variable]).resolve()

    return running_site(folder("LBSTATE_MACHINE_ROOT"),
                        {"/packages": folder("LBSTATE_PACKAGES"),
                         "/packages/previous": folder("LBSTATE_PREVIOUS_PACKAGES")})


@pytest.fixture(scope="module")
def site(keep):
    """A site without machines, which the tests of a file share."""
    return keep(new_site())


@pytest.fixture
def own_site(keep_for_test):
    """The same for one test."""
    return keep_for_test(new_site())
