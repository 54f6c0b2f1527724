"""Backups of the releases before the previous one are restored."""
from backup_common import REAL, api_content
from backup_keys import KEYS
from cluster import running_cluster
from other_programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0, build_release
from release_backups import (BUT_GROUPS, check_backups_with_version_2, check_restore, enable,
                             write_history)


def test_backups_of_0_1_0():
    """That release has no /2.0."""
    with running_cluster(build_release(LAST_0_1_0)) as cluster:
        server = enable(cluster.members[0])
        server.lbctl("import", *REAL)
        write_history(server)
        export, dump = cluster.folder / "export.json", cluster.folder / "dump.sql"
        server.lbctl("export", export)
        dump.write_text(server.lbctl("sql", ".dump"))
        check_restore(api_content(server, BUT_GROUPS, with_weights=False), BUT_GROUPS, export)
        check_restore(api_content(server, with_weights=False), KEYS, "--incus-dump", dump)


def test_backups_of_0_2_0():
    check_backups_with_version_2(build_release(LAST_0_2_0))


def test_backups_of_0_3_0():
    check_backups_with_version_2(build_release(LAST_0_3_0))


def test_backups_of_0_4_0():
    check_backups_with_version_2(build_release(LAST_0_4_0))


def test_backups_of_0_5_0():
    check_backups_with_version_2(build_release(LAST_0_5_0))
