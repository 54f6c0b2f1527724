"""Machines that were made from one image have copies of one state directory."""
import shutil

from cluster import CURRENT, Member, running_cluster


def key_of(member):
    return (member.state / "member.pem").read_text()


def test_each_member_gets_a_key_of_its_own():
    with running_cluster() as cluster:
        image, *machines = (Member(f"n{k}", cluster.folder, f"{cluster.prefix}.{k}:{cluster.port}")
                            for k in (9, 1, 2, 3))
        cluster.members += [*machines, image]
        image.start(CURRENT)
        image.stop()
        for machine in machines:
            shutil.copytree(image.state, machine.state, dirs_exist_ok=True)
            machine.start(CURRENT)
        first, *others = machines
        first.lbctl("cluster", "enable", first.name, first.address)
        for machine in others:
            token = first.lbctl("cluster", "add", machine.name).split()[-1]
            machine.lbctl("cluster", "join", token, machine.address)
        cluster.await_voters(3)
        assert len(set(map(key_of, cluster.members))) == 4
