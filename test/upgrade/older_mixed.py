"""The scenarios of spare_watch.py and previous_snapshots.py with 0.2.0."""
from mixed import check_snapshots, check_watch_on_a_spare
from programs import LAST_0_2_0, build_release


def test_a_watcher_of_the_spare_gets_all_records():
    check_watch_on_a_spare(build_release(LAST_0_2_0))


def test_snapshots_with_a_checksum_are_read():
    check_snapshots(build_release(LAST_0_2_0), has_checksums=False)
