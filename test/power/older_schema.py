"""As sample.py, for the procedure that needs an earlier release."""
import pytest

from search import check_sample


@pytest.mark.parametrize("name", ["schema-update"])
def test_a_server_survives_power_cuts(name):
    check_sample(name)
