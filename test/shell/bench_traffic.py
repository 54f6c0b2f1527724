"""The benchmark of the data plane notices wrong answers and moves, so that no figure hides them."""
import pathlib

from backend_faults import DIVERTED, TAKEN_OUT, Outcome, longest_gap, lowest_share
from balancers import SUBNET, Lan, backends
from lab import running_lab
from pools import Client
from systems import BenchError
from traffic import count_moves


def expect_problem(lan, rule, problem):
    lan.server.run("nft", "-f", "-", stdin=f"""flush ruleset
        table ip test {{
            chain faults {{ type nat hook prerouting priority dstnat; {rule}; }}
        }}""")
    try:
        lan.rate(10, 0)
    except BenchError as error:
        assert "good 9 bad 1 " in str(error) and problem in str(error), error
    else:
        raise AssertionError(f"not noticed: {rule}")


def test_moves_are_counted():
    assert count_moves("10.1.0.1 dev eth0 lladdr 02:00:00:00:00:0b REACHABLE\n"
                       "10.1.0.2 dev eth0 lladdr 02:00:00:00:00:0c REACHABLE\n"
                       "10.1.0.1 dev eth0 lladdr 02:00:00:00:00:0b STALE\n"
                       "10.1.0.1 dev eth0 FAILED\n"
                       "10.1.0.1 dev eth0 lladdr 02:00:00:00:00:0c STALE\n"
                       "10.1.0.1 dev eth0 lladdr 02:00:00:00:00:0b STALE\n") == 2


def test_failed_and_delayed_clients_are_counted():
    _, failed, soon, later = clients = [Client(10.1, 10.1, 0.001, "b1"), Client(10.2, 10.2, 5),
                                        Client(10.9, 10.9, 1, "b1"), Client(11, 11, 1, "b2")]
    outcome = Outcome(clients, faults=[10])
    assert outcome.failed() == [failed]
    assert outcome.delayed() == [soon, later]
    assert outcome.delayed_later() == [later]


def test_a_backend_without_clients_is_noticed():
    names = ["b1", "b2", "b3"]
    assert (lowest_share(names * 200, names), longest_gap(names * 200, names)) == (1 / 3, 2)
    answers = names * 150 + ["b1", "b2"] * 75
    assert (lowest_share(answers, names), longest_gap(answers, names)) == (1 / 6, 150)


def test_the_daemon_still_has_the_words_that_are_counted_in_its_log():
    """Otherwise the benchmark would count 0, which is its goal."""
    folder = pathlib.Path(__file__).resolve().parents[2] / "src/traffic"
    source = "".join(path.read_text() for path in folder.rglob("*.c"))
    for words in TAKEN_OUT, *DIVERTED.pattern.split(".*"):
        assert f'"{words}"' in source, words


def test_wrong_answers_are_noticed(keep):
    lan = Lan(keep(running_lab(ipv4=SUBNET)))
    assert lan.rate(10, 0) > 0
    third = f"ip daddr {backends(3)[0]} meta l4proto tcp"
    expect_problem(lan, f"{third} dnat to {backends(4)[0]}", "another load balancer")
    expect_problem(lan, f"{third} dnat to {backends(3)[0]}:9", "Connection refused")
