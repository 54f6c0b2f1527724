"""A spare or its leader runs the previous release."""
from mixed import check_watch_on_a_spare
from programs import build_release


def test_a_watcher_of_the_spare_gets_all_records():
    check_watch_on_a_spare(build_release())
