"""Backups of the previous release are restored."""
from other_programs import build_release
from release_backups import check_backups_with_version_2


def test_backups_of_the_previous_release():
    check_backups_with_version_2(build_release())
