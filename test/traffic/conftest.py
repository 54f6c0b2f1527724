"""The tests of a file share the daemons of its fixture `shared_site`."""
import pytest


@pytest.fixture
def site(shared_site):
    """Each test begins without records."""
    shared_site.delete_all()
    return shared_site
