"""Whatever is stored comes back from its export.

Each round sets and unsets config keys in random order, among creates, renames and deletes. Then it
imports an export into an empty server, and compares both servers. The rounds go on until every
key was set, restored and unset. A change that the daemon refuses is tried again later."""
import collections
import random

from api_v2_common import send
from backup_common import (FRONTENDS, api_content, differences, export_of, lbctl, list_records,
                           number_of)
from backup_keys import KEYS, PREREQUISITES, REQUIRED, TEXT, check_completeness
from cluster import CURRENT, running_cluster, step
from other_programs import build_release

MAX_ROUNDS = 25  # To cover all keys; about five are needed.
N_TRIES = 6  # For a key in one round.

# Nothing depends on the networks up6, br3 and l6, so that each of their keys can be unset.
NAMES = {"cluster-group": ("g0", "g1", "g 2"), "project": ("p0", "p,1", "p2", "p3"),
         "physical": ("up0", "up1", "up6"), "bridge": ("br2", "br3"), "lan": ("l4", "l5", "l6"),
         "ovn": ("o0", "o1", "o2", "o,3")}


class History:
    """Makes random changes."""

    def __init__(self, member, seed):
        self.member = member
        self.random = random.Random(seed)
        self.counts = collections.Counter()

    def chance(self, percent):
        return self.random.randrange(100) < percent

    def write(self, what, method, path, project, body=None):
        response = send(self.member, method, f"{path}?project={project}", body)
        assert response.status < 500, f"{method} {path} {body}: {response.body}"
        self.counts[what] += response.status < 300
        return response.status < 300

    def pick(self, *kinds, condition=lambda record: True):
        records = sorted(filter(condition, list_records(self.member, kinds)),
                         key=lambda record: (record.project, record.path))
        return self.random.choice(records) if records else None

    def value(self, kind, key, number):
        return self.random.choice(KEYS[kind][key]).replace("{n}", str(number))

    def config(self, kind, number, **percents):
        keys = (key.replace("_", ".") for key, percent in percents.items() if self.chance(percent))
        return {key: self.value(kind, key, number) for key in keys}

    def create(self, kind):
        if kind in FRONTENDS:
            self.create_frontend(kind)
            return
        name = self.random.choice(NAMES[kind])
        number = number_of(name)
        body = {"name": name, "description": self.random.choice(TEXT)}
        path, project = "/1.0/networks", "default"
        if kind == "cluster-group":
            path, body["members"] = "/1.0/cluster/groups", ["n1"] if self.chance(50) else []
        elif kind == "project":
            path, body["config"] = "/1.0/projects", {"features.networks": str(self.chance(80))}
        elif kind == "physical":
            body["config"] = self.config(kind, number, parent=100, ipv4_routes=90, ipv6_routes=70,
                                         ipv4_gateway=25, ipv4_ovn_ranges=90, ipv6_gateway=25)
        elif kind == "bridge":
            body["config"] = self.config(kind, number, ipv4_address=90, ipv6_address=90,
                                         ipv4_routes=70, ipv4_dhcp_ranges=50)
        elif kind == "ovn":
            body["config"] = self.config(kind, number, network=100, ipv4_address=90,
                                         ipv6_address=70)
        else:
            body["config"] = self.config(kind, number, ipv4_routes=90, ipv6_routes=50)
        if path == "/1.0/networks":
            body["type"] = kind
        if kind in ("ovn", "lan"):
            # The others stay empty, because only then can their features change.
            project = self.random.choice(("default", "default", *NAMES["project"][:2]))
        self.write("create", "POST", path, project, body)

    def create_frontend(self, kind):
        types = ("lan",) if kind == "address" else ("ovn", "lan")
        network = self.pick(*types, condition=lambda record: record.body["name"] != "l6")
        if network is None:
            return
        route = number_of(network.body["config"].get("network", network.body["name"]))
        host = self.random.randrange(2, 30)
        if self.chance(70):
            address, target = f"198.18.{route}.{host}", f"10.10.{network.number}.{host}"
        else:
            address, target = f"2001:DB8:5{route}::0{host}", f"fd10:{network.number}::{host}"
        body = {"listen_address": address, "description": self.random.choice(TEXT)}
        port = {"protocol": self.random.choice(("tcp", "udp")), "listen_port": "80, 443"}
        path = f"{network.path}/{FRONTENDS[kind]}"
        if kind == "forward" and self.chance(70):
            body["ports"] = [port | {"target_address": target, "description": "p"}]
        elif kind == "load-balancer" and self.chance(70):
            body["ports"] = [port | {"target_backend": ["b"]}]
            body["backends"] = [{"name": "b", "target_address": target, "target_port": "8080"}]
            if self.chance(30):
                path = path.replace("/1.0/", "/2.0/")
                body["backends"][0] |= {"weight": host, "state": "drain", "backup": True}
        self.write("create", "POST", path, network.project, body)

    def populate(self):
        """Creates records that depend on each other, so that later changes have dependents."""
        for kind in ("physical", "bridge", "project", "lan", "ovn", "ovn", *FRONTENDS, *FRONTENDS):
            for _ in range(3):
                self.create(kind)

    def change_anything(self):
        kind = self.random.choice((*NAMES, "ovn", "ovn", *FRONTENDS, *FRONTENDS, *FRONTENDS))
        if self.chance(75):
            self.create(kind)
        elif (record := self.pick(kind)) is None:
            pass
        elif kind in NAMES and self.chance(50):
            self.write("rename", "POST", record.path, record.project,
                       {"name": self.random.choice(NAMES[kind])})
        else:
            self.write("delete", "DELETE", record.path, record.project)

    def put_config(self, what, record, config):
        body = {field: record.body[field] for field in ("description", "backends", "ports",
                                                        "members") if field in record.body}
        method = "PATCH" if record.kind == "server" else "PUT"
        if method == "PUT":
            config = {key: value for key, value in config.items() if value}
        return self.write(what, method, record.path, record.project, body | {"config": config})

    def set(self, kind, key):
        record = self.pick(kind)
        if record is None or self.chance(10):
            if kind != "server":
                self.create(kind)
            return False
        added = PREREQUISITES.get((kind, key), {}) | {key: self.value(kind, key, record.number)}
        return self.put_config("set", record, record.body["config"] | added)

    def unset(self, kind, key):
        record = self.pick(kind, condition=lambda record: key in record.body["config"])
        if record and self.put_config("unset", record, record.body["config"] | {key: ""}):
            return True
        self.set(kind, key)
        return False

    def run(self, changes):
        """Tries CHANGES, each (method, kind, key), among others. Returns those that were made."""
        made = set()
        for _ in range(N_TRIES):
            changes = sorted(set(changes) - made)
            self.random.shuffle(changes)
            for method, kind, key in changes:
                if self.chance(30):
                    self.change_anything()
                if getattr(self, method)(kind, key):
                    made.add((method, kind, key))
        return made


def start_cluster_of_one(cluster):
    """Only a cluster shows its groups."""
    member = cluster.members[0]
    member.lbctl("cluster", "enable", member.name, member.address)
    return member


def restore(source, name):
    """Returns what went wrong."""
    file = source.state.parent / name
    source.lbctl("export", str(file))
    with running_cluster(source.release) as cluster:
        target = start_cluster_of_one(cluster)
        result = lbctl(target, "import", file, code=None, program=target.release.lbctl)
        problems = [result.stderr] if result.returncode != 0 else []
        return problems + (differences(api_content(source), api_content(target)) or
                           differences(export_of(source), export_of(target), "export"))


def test_exports_are_restored(pytestconfig):
    options = pytestconfig.option
    check_completeness()

    keys = sorted((kind, key) for kind in KEYS for key in KEYS[kind])
    never_restored, never_unset = set(keys), set(keys) - REQUIRED
    with running_cluster(build_release(options.release) if options.release else CURRENT) as cluster:
        source = start_cluster_of_one(cluster)
        history = History(source, options.seed)
        n_rounds, failed_rounds = 0, set()
        while never_restored or never_unset or n_rounds < options.rounds:
            assert n_rounds < max(MAX_ROUNDS, options.rounds), (
                f"never restored: {never_restored}; never unset: {never_unset}")
            n_rounds += 1
            changes = [("set", *key) for key in never_restored]
            changes += [("unset", *key) for key in never_unset - never_restored]
            changes += [(history.random.choice(("set", "unset")), *key)
                        for key in history.random.sample(keys, 30)]
            history.populate()
            never_unset -= {change[1:] for change in history.run(changes) if change[0] == "unset"}
            step(f"seed {options.seed}, round {n_rounds}: {dict(history.counts)}")
            for problem in restore(source, "backup.json" if n_rounds % 2 else "backup.yaml"):
                print("FAILED:", problem)
                failed_rounds.add(n_rounds)
            never_restored -= {(record.kind, key) for record in list_records(source)
                               for key in record.body["config"]}
        assert not failed_rounds, f"the backups of rounds {sorted(failed_rounds)} weren't restored"
        assert all(history.counts[what] for what in ("create", "rename", "delete"))
