"""The members of a pair don't wait for TCP's back-off after a cut of the network."""
from lab import running_lab, wait_for


def write(node):
    wait_for(f"a write through {node}", lambda: [node.lbctl("config", "set", "user.a=b")])


def test_sockets_that_back_off_are_replaced():
    with running_lab() as lab:
        nodes = lab.add_cluster(2, traffic=False)

        def has_closed_link():
            return any("gets no acknowledgements" in node.log("lbstated").read_text()
                       for node in nodes)

        lab.cluster.await_voters(2)
        write(nodes[0])
        nodes[1].cut_off()
        wait_for("the end of a raft link", has_closed_link)
        nodes[1].plug_in()
        write(nodes[0])
