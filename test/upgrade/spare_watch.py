"""A spare or its leader runs the previous release."""
from other_programs import build_release
from spares import check_watch_on_spare


def test_a_watcher_of_the_spare_gets_all_records():
    check_watch_on_spare(build_release())
