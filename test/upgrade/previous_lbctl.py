"""A script for the lbctl of the previous release gets the same results from that of this tree."""
import pathlib
import re

from cluster import CURRENT
from lbctl_comparison import compare, make_certificates, read_lines, run_lines
from other_programs import LAST_0_6_0, build_release

# The results of these depend on lbtrafficd, on a second address, or on a browser.
NOT_COMPARED = {"address check", "address info", "address move", "forward check",
                "forward connections", "forward info", "forward move", "load-balancer check",
                "load-balancer connections", "load-balancer move", "take-over", "give-back",
                "cluster meet", "cluster move", "ui"}


def test_each_released_command_has_a_line():
    script = "\n".join(line.text for line in read_lines())
    released = (pathlib.Path(__file__).parent / "../data/lbctl" / LAST_0_6_0).read_text()
    missing = set()
    for row in released.splitlines()[1:]:
        # The same tables of verbs stand below "network" and at the top.
        path = re.sub("^network,net (?=address|forward|load-balancer)", "", row.partition(":")[0])
        words = [word.split(",") for word in path.split()]
        pattern = " ".join(f"({'|'.join(spellings)})" for spellings in words)
        if not re.search(rf"lbctl (network )?{pattern}( |$)", script, re.M):
            missing.add(" ".join(spellings[0] for spellings in words))
    assert missing == NOT_COMPARED


def test_the_results_are_equal(tmp_path):
    certificates = make_certificates(tmp_path)
    released = run_lines(build_release().lbctl, certificates)
    assert [line.text for line, result in zip(read_lines(), released) if result is None] == []
    compare(LAST_0_6_0, released, run_lines(CURRENT.lbctl, certificates))
