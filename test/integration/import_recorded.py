"""The backups with schemas 1 and 2 in test/data are restored.

With --record, it first builds the releases with those schemas, and writes their backups there."""
import json

import pytest

from backup_common import DATA, api_content
from backup_keys import KEYS
from cluster import running_cluster
from other_programs import build_release
from release_backups import BUT_GROUPS, check_restore, enable, write_history

RECORDED = {1: "6851fe7", 2: "e745865"}  # The commit of each schema.
SECOND_EXPORT = DATA / "schema-2-export.json"


def record(schema, commit):
    with running_cluster(build_release(commit)) as cluster:
        server = enable(cluster.members[0])
        write_history(server)
        (DATA / f"schema-{schema}-dump.sql").write_text(server.lbctl("sql", ".dump"))
        content = api_content(server, with_weights=False)
        (DATA / f"schema-{schema}-records.json").write_text(json.dumps(content, indent=1) + "\n")
        if schema == 2:  # The first release has no export.
            SECOND_EXPORT.write_text(server.lbctl("export"))


def recorded_content(schema):
    return json.loads((DATA / f"schema-{schema}-records.json").read_text())


@pytest.mark.parametrize("schema", RECORDED)
def test_a_dump(schema, pytestconfig):
    if pytestconfig.option.record:
        record(schema, RECORDED[schema])
    check_restore(recorded_content(schema), KEYS, "--incus-dump",
                  DATA / f"schema-{schema}-dump.sql")


def test_an_export_of_schema_2():
    expected = {name: body for name, body in recorded_content(2).items() if "/groups/" not in name}
    check_restore(expected, BUT_GROUPS, SECOND_EXPORT)
