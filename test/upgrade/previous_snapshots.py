"""The previous release and this tree read each other's snapshots, and compare their copies."""
from mixed import check_snapshots
from programs import build_release


def test_snapshots_and_copies_are_shared():
    check_snapshots(build_release(), has_checksums=True)
