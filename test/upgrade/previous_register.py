"""`lbctl lb backend register` and its certificates beside the previous release."""
import subprocess

import pytest

from cluster import CURRENT, running_cluster
from first_mistakes import check
from other_programs import PREVIOUS_SCHEMA, build_release
from remote_common import make_certificate

LB = "lan 192.0.2.80"


def create(member):
    member.lbctl(*"network create lan --type lan ipv4.routes=192.0.2.80/28".split())
    member.lbctl(*f"lb create {LB} --port tcp:80 --backend 192.0.2.4:8080".split())


@pytest.mark.skipif(PREVIOUS_SCHEMA > 8, reason="the previous release has leases")
def test_a_mixed_cluster_refuses_only_leases(tmp_path):
    with running_cluster(build_release(), CURRENT) as cluster:
        create(cluster.members[0])
        for member, message in zip(cluster.members, ("need release 0.7.0", "newer schema")):
            check(member, f"lb backend register {LB} 192.0.2.5 --no-probe -- touch {tmp_path}/ran",
                  1, message)
            for line in 2 * [f"backend add {LB} 192.0.2.5:8080 --if-needed"] + [
                    f"backend weight {LB} 192.0.2.5 2", f"backend drain {LB} 192.0.2.5",
                    f"port add {LB} tcp:81 192.0.2.*", f"port remove {LB} tcp:81",
                    *2 * [f"backend remove {LB} 192.0.2.5 --detach --if-needed"]]:
                check(member, f"lb {line} --quiet", 0)
        assert not (tmp_path / "ran").exists() and member.schema() == PREVIOUS_SCHEMA


def test_the_previous_lbctl_keeps_leases_and_limits(tmp_path):
    def previous(line, text=""):
        return subprocess.run([build_release().lbctl, "--socket", member.socket, *line.split()],
                              input=text, stdout=subprocess.PIPE, text=True, check=True).stdout

    with running_cluster(CURRENT) as cluster:
        member, = cluster.members
        create(member)
        member.lbctl(*f"lb backend register {LB} web 192.0.2.5:8080 --once --ttl 600".split())
        previous(f"lb edit {LB}", previous(f"lb show {LB}"))
        previous(f"lb backend drain {LB} web")
        assert "web,tcp:80,600" in member.lbctl(*f"lb backend list {LB} -f csv -c npl".split())

        certificate = make_certificate(tmp_path, "web")
        member.lbctl("trust", "add-certificate", certificate.crt, "--type", "registration",
                     "--restricted", "--projects", "default", "--name", "web")
        previous("trust edit web", previous("trust show web").replace('description: ""',
                                                                      "description: edited"))
        previous("trust set web name=renamed")
        assert member.lbctl("trust", "list", "-f", "csv", "-c", "ntrpd") == \
            "renamed,registration,yes,default,edited\n"
