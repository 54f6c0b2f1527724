"""A script for the lbctl of an older release gets the same results from that of this tree."""
import pytest

from cluster import CURRENT
from lbctl_comparison import compare, make_certificates, run_lines
from other_programs import (LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0, SCHEMA_1,
                            SCHEMA_2, build_lbctl, build_release)

# How many of the lines each release knows at least. The others aren't compared.
N_KNOWN = {SCHEMA_1: 215, SCHEMA_2: 230, LAST_0_1_0: 230, LAST_0_2_0: 260, LAST_0_3_0: 315,
           LAST_0_4_0: 315, LAST_0_5_0: 315}


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    return make_certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def present(certificates):
    return run_lines(CURRENT.lbctl, certificates)


@pytest.mark.parametrize("release", N_KNOWN)
def test_the_results_are_equal(release, certificates, present):
    is_oldest = release in (SCHEMA_1, SCHEMA_2)
    lbctl = build_lbctl(release) if is_oldest else build_release(release).lbctl
    released = run_lines(lbctl, certificates)
    assert len(released) - released.count(None) >= N_KNOWN[release]
    compare(release, released, present)
