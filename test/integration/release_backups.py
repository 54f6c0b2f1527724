"""What the tests of earlier releases' backups share: records to save, and their restoration."""
from api_v2_common import equal, load_balancer, ovn, send
from backup_common import REAL, api_content, differences, lbctl
from backup_keys import KEYS
from checks import WEIGHTED, apply_weighted
from cluster import CURRENT, running_cluster

BUT_GROUPS = tuple(kind for kind in KEYS if kind != "cluster-group")


def enable(member):
    member.lbctl("cluster", "enable", member.name, member.address)
    return member


def write_history(member):
    """Leaves records that can't be created in one step, or not by today's rules."""
    def write(method, path, body):
        return send(member, method, f"/1.0{path}", body).status

    frontend = load_balancer("198.18.5.1") | {"description": 'two\nlines\n"é" \\n'}
    statuses = [write(*request) for request in (
        ("PATCH", "", {"config": {"user.site": "a", "cluster.max_standby": "1"}}),
        ("POST", "/cluster/groups", {"name": "g", "members": ["n1"], "config": {"user.a": "b"}}),
        ("POST", "/networks", {"name": "late", "type": "physical", "config": {
            "parent": "eth9", "ipv4.routes": "198.18.5.0/24"}}),
        ("POST", "/projects", {"name": "p", "config": {"features.networks": "true"}}),
        ("POST", "/networks?project=p", ovn("early", "late")),
        ("POST", "/networks/early/load-balancers?project=p", frontend),
        ("POST", "/networks/early/forwards?project=p", {
            "listen_address": "198.18.5.2", "config": {"target_address": "10.10.10.9"}}),
        ("PATCH", "/networks/late", {"config": {"ipv4.gateway": "192.0.9.1/24",
                                                "ipv6.gateway": "2001:db8:9::1/64"}}))]
    assert max(statuses) < 300, statuses
    # Only the first release accepts a broadcast address.
    write("POST", "/networks/early/load-balancers?project=p", load_balancer("198.18.5.255"))


def check_restore(expected, kinds, *arguments):
    with running_cluster(CURRENT) as cluster:
        server = enable(cluster.members[0])
        lbctl(server, "import", *arguments)
        equal(differences(expected, api_content(server, kinds, with_weights=False)), [])
        assert "created, 0 unchanged" not in lbctl(server, "import", *arguments).stderr


def check_backups_with_version_2(old):
    """OLD is a release that serves /2.0."""
    with running_cluster(old) as cluster:
        server = enable(cluster.members[0])
        server.lbctl("import", *REAL)
        write_history(server)
        apply_weighted(server, 7)
        export, dump = cluster.folder / "export.json", cluster.folder / "dump.sql"
        server.lbctl("export", export)
        dump.write_text(server.lbctl("sql", ".dump"))
        expected = api_content(server)
        for arguments in [export], ["--incus-dump", dump]:
            with running_cluster(CURRENT) as new_cluster:
                restored = enable(new_cluster.members[0])
                lbctl(restored, "import", *arguments)
                equal(differences(expected, api_content(restored)), [])
                equal(restored.get(WEIGHTED)["owner"], "web")
