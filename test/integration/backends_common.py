"""What the tests of single backends and of their leases share."""
import contextlib
import itertools
import threading

from api_v2_common import expect, get, op, transact
from cluster import Failure

BALANCERS = "/2.0/networks/lan/load-balancers"
TRANSACTIONS = "/2.0/transactions"
LAN = {"name": "lan", "type": "lan",
       "config": {"ipv4.routes": "198.18.0.0/16", "traffic.targets": "10.0.0.0/16"}}
PORTS = [{"protocol": "tcp", "listen_port": "80,443"}, {"protocol": "udp", "listen_port": "53"}]
hosts = itertools.count(1)


class Balancer:
    """A new load balancer with PORTS and without backends."""

    def __init__(self, member, **fields):
        self.member = member
        self.address = f"198.18.0.{next(hosts)}"
        self.url = f"{BALANCERS}/{self.address}"
        expect(201, member, "POST", BALANCERS,
               {"listen_address": self.address, "ports": PORTS, **fields})

    def backend(self, name):
        return f"{self.url}/backends/{name}"

    def add(self, name, host=1, **fields):
        return expect(201, self.member, "PUT", self.backend(name), target(host, **fields)).body

    def record(self):
        return get(self.member, self.url)

    def names(self):
        return [backend["name"] for backend in self.record()["backends"]]

    def ports(self):
        """Returns the backends of each port entry."""
        return {port["listen_port"]: port["target_backend"] for port in self.record()["ports"]}

    def op(self, verb, name, record=None, **fields):
        return op(verb, "backend", name, record, network="lan", load_balancer=self.address,
                  **fields)

    def write(self, verb, record, **fields):
        """Writes the whole record in a transaction, and returns the operation's result."""
        options = {key: fields.pop(key) for key in ("dry_run", "explain") if key in fields}
        whole = op(verb, "load-balancer", self.address, {**record, "listen_address": self.address},
                   network="lan", **fields)
        return transact(self.member, [whole], **options)["results"][0]


def target(host=1, **fields):
    return {"target_address": f"10.0.{host // 250}.{host % 250}", **fields}


@contextlib.contextmanager
def renewing(members, url, body):
    """Repeats the PUT of a backend through MEMBERS in turn. Yields a list of the statuses."""
    statuses = []
    stopped = threading.Event()

    def renew():
        for member in itertools.cycle(members):
            with contextlib.suppress(Failure):
                statuses.append(member.request("PUT", url, body, {"Lbstate-Timeout-Ms": "500"})[0])
            if stopped.wait(0.1):
                return

    thread = threading.Thread(target=renew)
    thread.start()
    try:
        yield statuses
    finally:
        stopped.set()
        thread.join()
