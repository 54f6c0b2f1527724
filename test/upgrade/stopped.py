"""A server and a cluster of the previous release are killed, and start with this tree."""
import pytest

from other_programs import PREVIOUS_SCHEMA, build_release
from state_directories import check_release


@pytest.mark.parametrize("n_members", [1, 3])
def test_the_records_stay(n_members):
    check_release(build_release(), PREVIOUS_SCHEMA, n_members)
