"""The tests of a file share the daemons of its fixture `shared_site`."""
import pytest


@pytest.fixture
def site(shared_site):
    """Each test begins without records, and with the failover time of its file."""
    shared_site.reset()
    return shared_site
