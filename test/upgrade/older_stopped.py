"""Servers and clusters of older releases are killed, and start with this tree."""
import pytest

from other_programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0, build_release
from state_directories import check_release


@pytest.mark.parametrize("n_members", [1, 3])
@pytest.mark.parametrize("commit, schema", [
    (LAST_0_1_0, 3), (LAST_0_2_0, 4), (LAST_0_3_0, 5), (LAST_0_4_0, 6), (LAST_0_5_0, 7)])
def test_the_records_stay(commit, schema, n_members):
    check_release(build_release(commit), schema, n_members)
