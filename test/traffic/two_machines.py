"""The guides for two nodes, with and without a witness: a third member that only votes."""
import os
import re
import shlex
import shutil
import signal

import pytest

from fixture import COMMAND_PAUSE_S, await_text, blocks, running_site
from lab import Failure, wait_for
from peers import Server, await_answer

BOTH_SET_UPS = pytest.mark.parametrize("machines", [2, 3], ids=["pair", "third"], indirect=True)
SERVICE = ("doc/how-to/maintenance.md", "Service a node")
REMOVE = ("doc/how-to/members.md", "Remove a node")
FORCE = ("doc/how-to/replace-node.md", "In a cluster of three or more")
RECOVER = ("doc/how-to/replace-node.md", "In a pair")
ADD = ("doc/how-to/replace-node.md", "Add the new machine")


class Machines:
    """The nodes n1 and n2 with two addresses. THIRD is a member without lbtrafficd, or None."""

    def __init__(self, site, has_third):
        self.site = site
        self.n1, self.n2 = site.nodes
        site.add_network()
        self.third = site.lab.add_node() if has_third else None
        site.lab.cluster.await_voters(len(site.lab.nodes))
        self.addresses = []
        for _ in site.nodes:
            self.add_address()

    def add_address(self):
        self.addresses.append(self.site.serve(self.site.backends[:1]))

    def follow(self, node, section, number=0):
        """Runs a block of commands on NODE. All machines share the working directory."""
        for line in blocks(*section)[number]:
            match line.split():
                case ["systemctl", *words]:
                    systemctl(node, words)
                case ["sudo", "-u", "lbstate", "lbstated", *options]:
                    # test/lsan.supp names the engine's leak by a frame that only this finds.
                    unwind = os.environ.get("ASAN_OPTIONS", "") + ":fast_unwind_on_malloc=0"
                    node.run(*node.store.command, *options, "--yes", env={"ASAN_OPTIONS": unwind})
                case _:
                    script = f"cd {shlex.quote(str(self.site.lab.folder))}; {line}"
                    wait_for(line, lambda: [self.site.shell(node, script)])

    def serving_nodes(self):
        """Waits until the client reaches each address. Returns the nodes that it sends to."""
        for address in self.addresses:
            self.site.await_backends(address, self.site.backends[0])
        known = "".join(self.site.client.run("ip", "neighbour", "show", address)
                        for address in self.addresses)
        return {node for node in self.site.nodes if node.mac in known}

    def await_clients(self, holder):
        wait_for(f"all addresses on {holder}", lambda: self.serving_nodes() == {holder})

    def rebalance(self, section, number):
        self.await_lbtrafficd(self.n2)
        self.follow(self.n1, section, number)
        wait_for("addresses on both nodes", lambda: self.serving_nodes() == {self.n1, self.n2},
                 COMMAND_PAUSE_S)

    def await_lbtrafficd(self, node):
        def attempt():
            members = self.n1.request("GET", "/internal/traffic/status")["members"]
            lease = next(each for each in members if each["name"] == node.name).get("lease")
            return lease and lease["fresh"] and lease["phase"] == "serving"
        wait_for(f"lbtrafficd on {node}", attempt)

    def await_health(self):
        """Waits until all running members vote, and none has a problem to report."""
        running = [node for node in self.site.lab.nodes if node.store.process]
        for node in running:
            await_problems(node)
        wait_for("the roles", lambda: roles(running[0]) == {node.name: "voter" for node in running})


@pytest.fixture
def machines(request, keep_for_test):
    return Machines(keep_for_test(running_site(2, default_failover=True)), request.param == 3)


def systemctl(node, words):
    for daemon in (daemon for daemon in (node.traffic, node.store) if daemon.label in words):
        if words[0] == "start":
            daemon.start()
        else:
            assert words[0] == "stop" or words[:2] == ["disable", "--now"], words
            if daemon.process:
                daemon.stop()
    if words[0] == "start" and "lbstated" in words:
        node.await_ready()


def roles(node):
    return {name: member["raft_role"] for name, member in node.members().items()}


def await_problems(node, *causes):
    """Waits until the problems in the status of NODE are warnings that begin with CAUSES."""
    def attempt():
        status = node.request("GET", "/internal/traffic/status")
        found = [problem["cause"] for problem in status["problems"]]
        if status["verdict"] != "served" or len(found) != len(causes) or not all(
                map(str.startswith, found, causes)):
            raise Failure(str(status["problems"]))
        return True
    wait_for(f"the problems {causes} on {node}", attempt)


def evacuate(machines):
    """Returns what the command says on standard error."""
    def attempt():
        result = machines.n1.attempt(machines.site.lab.build / "lbctl", "--socket",
                                     machines.n1.socket, *command.split()[1:])
        if result.returncode != 0:
            raise Failure(result.stderr)
        assert result.stdout == "Member n2 evacuated\n"
        return [result.stderr]
    command, = blocks(*SERVICE)[0]
    return wait_for("the evacuation", attempt)[0]


def await_copy(node, address):
    wait_for(f"{address} in the copy of {node}", lambda: address in str(node.request(
        "GET", "/internal/traffic/status?consistency=local")["addresses"]))


def await_no_former_holder(node):
    """NODE serves the addresses of a member that was given up. Its status never denies that."""
    def attempt():
        status = node.request("GET", "/internal/traffic/status")
        causes = [problem["cause"] for problem in status["problems"]]
        has_lease = (status["members"][0].get("lease") or {}).get("fresh")
        assert not (has_lease and any("No member holds" in cause for cause in causes)), causes
        return all(each["member"] == node.name for each in status["addresses"])
    wait_for("the leader to record the moves", attempt)


def destroy(node):
    node.pull_cable()
    for daemon in node.traffic, node.store:
        daemon.stop(signal.SIGKILL)
    shutil.rmtree(node.member.state)
    node.run(*node.traffic.command, "--cleanup")


def test_the_guide_for_a_pair(keep_for_test):
    """test/procedures/documents.sh has its first section, which forms the cluster."""
    def follow(heading):
        return site.shell(site.node, "\n".join(
            line for block in blocks("doc/getting-started/pair.md", heading) for line in block))

    site = keep_for_test(running_site(2, default_failover=True))
    for node in site.nodes:
        keep_for_test(Server(node, 80))
    follow("Create the pool of VIPs")
    follow("Add a VIP")
    site.await_backends("192.0.2.80", *site.backends[:2])
    await_answer(site.client, "192.0.2.81", 80)
    await_text("the status", lambda: follow("Check that it works"),
               "Addresses: 2, 0 without a working holder")


@BOTH_SET_UPS
def test_maintenance(machines):
    n1, n2 = machines.site.nodes
    machines.await_health()
    n2.member.take_lead()
    said = evacuate(machines)
    assert "n2 still stands in" in said, said
    machines.await_clients(n1)
    if not machines.third:
        assert "Warning: n2 has no vote now, so n1 alone confirms changes" in said, said
        await_problems(n1, "n2 is evacuated and has no vote, so n1 alone confirms changes")

    machines.follow(n2, SERVICE, 1)
    machines.add_address()
    machines.await_clients(n1)
    machines.follow(n2, SERVICE, 2)
    await_copy(n2, machines.addresses[-1])
    machines.follow(n2, SERVICE, 3)
    machines.rebalance(SERVICE, 4)
    machines.await_health()


@pytest.mark.parametrize("machines", [2], indirect=True)
def test_an_evacuated_survivor_has_the_records(machines):
    n1, n2 = machines.site.nodes
    evacuate(machines)
    machines.add_address()
    await_copy(n2, machines.addresses[-1])
    destroy(n1)
    machines.follow(n2, RECOVER)
    machines.await_clients(n2)
    machines.await_health()


@BOTH_SET_UPS
def test_replacement(machines):
    n1, n2 = machines.site.nodes
    n2.member.take_lead()
    machines.await_health()
    destroy(n2)
    machines.await_clients(n1)
    n_logged = len(n1.traffic.log.read_text())
    machines.follow(n1, FORCE if machines.third else RECOVER)
    if not machines.third:
        await_no_former_holder(n1)
    machines.add_address()
    machines.await_clients(n1)
    counts = re.findall(r'"Holding addresses","addresses":(\d+),"before":(\d+)',
                        n1.traffic.log.read_text()[n_logged:])
    assert counts and all(int(now) > int(before) for now, before in counts)

    n2.plug_in()
    systemctl(n2, ["start", "lbstated", "lbtrafficd"])  # As the packages do.
    machines.follow(n1, ADD, 0)
    machines.follow(n2, ADD, 1)
    machines.rebalance(ADD, 2)
    machines.await_health()


@BOTH_SET_UPS
def test_removal(machines):
    n1, n2 = machines.site.nodes
    n2.member.take_lead()
    machines.follow(n1, REMOVE, 0)
    n2.store.reap(1)
    machines.follow(n2, REMOVE, 1)
    assert "lbstate" not in n2.run("nft", "list", "tables")
    machines.add_address()
    machines.await_clients(n1)
    if machines.third:
        await_problems(n1, "lbtrafficd doesn't run on n3")
        wait_for("the removal", lambda: [n1.lbctl("cluster", "remove", "n3")])
        machines.third.store.reap(1)
    machines.await_health()


@pytest.mark.parametrize("machines", [2], indirect=True)
def test_a_lost_state_directory(machines):
    """The survivor of a pair has no majority, although the other machine runs."""
    n1, n2 = machines.site.nodes
    n2.store.stop(signal.SIGKILL)
    shutil.rmtree(n2.member.state)
    systemctl(n2, ["start", "lbstated"])
    await_text("the status", lambda: n1.lbctl("status"), "has lost its state")
    machines.follow(n1, RECOVER)
    machines.follow(n1, ADD, 0)
    machines.follow(n2, ADD, 1)
    machines.rebalance(ADD, 2)
    machines.await_health()
