"""The benchmark of the data plane notices wrong answers and moves, so that no figure hides them."""
import signal
import time

import sustained
from backend_faults import Outcome
from balancers import SUBNET, Lan, backends
from lab import running_lab
from lasting_lans import FIRST_SOURCE, Held, LastingCluster
from open_loop import DROP_ALL, FIRST_CLIENT, N_CLIENTS, OURS, Clients, Load, Site
from open_loop import Outcome as LoadOutcome
from pools import Client
from systems import BenchError
from traffic_failover import count_moves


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


def test_wrong_answers_are_noticed(keep):
    lan = Lan(keep(running_lab(ipv4=SUBNET)))
    assert lan.rate(10, 0) > 0
    third = f"ip daddr {backends(3)[0]} meta l4proto tcp"
    expect_problem(lan, f"{third} dnat to {backends(4)[0]}", "another load balancer")
    expect_problem(lan, f"{third} dnat to {backends(3)[0]}:9", "Connection refused")


def test_a_sustained_load_has_all_clients_and_a_backend_that_closes_first(keep):
    site = Site(keep(running_lab()), OURS, Load(800, pool=1))
    outcome = site.hold(2)
    assert (outcome.whole.due, outcome.window.due, outcome.whole.failed) == (1600, 800, 0)
    assert outcome.flows_peak >= outcome.flows_before > 0
    flows = site.node.run("conntrack", "-L", "--orig-dst", site.address)
    assert all(f"src={site.lab.ipv4[FIRST_CLIENT + i]} " in flows for i in range(N_CLIENTS))
    assert "TIME-WAIT" in site.backends[0].run("ss", "-Hant")
    assert not any("TIME-WAIT" in host.run("ss", "-Hant") for host in site.clients)

    start, generators = site.start_clients(20, 1)
    for generator in generators:
        generator.send_signal(signal.SIGSTOP)
    time.sleep(max(start + 0.5 - time.monotonic(), 0))
    for generator in generators:
        generator.send_signal(signal.SIGCONT)
    assert sustained.is_behind(*site.await_clients(generators))

    for host in site.clients:
        host.run("nft", "-f", "-", stdin="""table ip test {
            set seen { typeof ip daddr . tcp dport; flags dynamic; }
            chain lose_first_answer {
                type filter hook input priority 0
                ip daddr . tcp dport != @seen add @seen { ip daddr . tcp dport } drop
            }
        }""")
    repeated = site.count_repeated()
    (clients,) = site.await_clients(site.start_clients(20, 1)[1])
    assert clients.waited == clients.begun > 0
    assert site.count_repeated() > repeated


def test_lost_queries_are_counted(keep):
    site = Site(keep(running_lab()), OURS, Load(20, is_dns=True))
    site.backends[0].run("nft", DROP_ALL)
    (clients,) = site.await_clients(site.start_clients(20, 1)[1])
    assert clients.failed == clients.begun > 0
    assert clients.first_failure[1] == "Connection timed out"


def test_lost_and_paused_connections_are_counted(keep):
    lan = LastingCluster(keep(running_lab(ipv4=SUBNET)), 1, n_held=100)
    lan.open_connections(n_talking=50, patience_s=3)
    generator = lan.start_requests()
    lan.server.run("nft", DROP_ALL)
    time.sleep(0.5)
    lan.server.run("nft", "flush", "ruleset")
    requests, held = lan.stop_requests(generator), lan.check_connections()
    assert requests.waited > 0 and requests.due == requests.begun
    assert (held.good, held.lost) == (100, 0) and held.longest_wait_us > 400000

    lan.open_connections(n_talking=0, patience_s=3)
    lan.client.run("nft", "-f", "-", stdin=f"""table ip test {{ chain faults {{
        type filter hook output priority 0
        ip saddr {lan.lab.ipv4[FIRST_SOURCE]} meta l4proto tcp drop
        ip saddr {lan.lab.ipv4[FIRST_SOURCE + 1]} tcp flags psh reject with tcp reset
    }}; }}""")
    assert lan.check_connections() == Held(good=98, ended=1, hung=1)


def test_the_highest_rate_holds_for_the_whole_time():
    def hold(load, seconds):
        is_full = load.rate > (5000 if seconds == sustained.TRIAL_S else 4500)
        return LoadOutcome(window=Clients(1000, 1000, 1000, waited=1 + is_full),
                           flows_peak=100 if is_full else 90)

    for first_rate in 1000, 9000:
        trials = sustained.search(hold, first_rate, 300)
        assert trials[-1].seconds == 300 and 4500 / 1.07 < trials[-1].rate <= 4500
        assert sustained.summarize(OURS, trials, 300, 100) == [
            "lbstate", f"{trials[-1].rate:,} /s", f"{trials[-2].rate:,} /s", "the table of flows"]


def test_a_warning_counts_only_before_the_first_failed_client_began():
    def warns_first(findings):
        whole = Clients(first_failure=(30, "Connection timed out"))
        return sustained.warns_first(LoadOutcome(whole, findings=findings))

    assert warns_first({sustained.PORTS_WARNING: 29})
    assert not warns_first({sustained.PORTS_WARNING: 31}) and not warns_first({"other": 1})
