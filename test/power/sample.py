"""Some states of each procedure that needs no earlier release."""
import pytest

from procedures import PROCEDURES
from search import check_sample


@pytest.mark.parametrize("name", [name for name in PROCEDURES if name != "schema-update"])
def test_a_member_survives_power_cuts(name):
    check_sample(name)
