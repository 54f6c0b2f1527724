"""One node with many load balancers, for the parts that compare it with an earlier commit."""
import pathlib
import signal
import time

from balancers import RECORDS, Lbtraffic, count_held, listen_address
from lab import Process, wait_for
from systems import BenchError

MANY = 10000
NEIGHBOURS = 32768  # The client and the server each know MANY addresses.
START_SAMPLES = 100


def check_machine() -> None:
    """Call it before the first lab: only the machine's own namespace shows this limit."""
    limit = pathlib.Path("/proc/sys/net/ipv4/neigh/default/gc_thresh3")
    if limit.exists() and int(limit.read_text()) < NEIGHBOURS:
        raise BenchError(f"this part needs room for the neighbours of {MANY:,} addresses: "
                         f"sysctl net.ipv4.neigh.default.gc_thresh3={NEIGHBOURS}")


def await_all(lan: Lbtraffic) -> None:
    """Waits for load balancers that are spread evenly over all, and for the last one."""
    for sample in range(1, START_SAMPLES + 1):
        lan.await_answer(sample * lan.size // START_SAMPLES)


def peak_memory(process: Process) -> float:
    """In MB."""
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


class LoneNode:
    """One node with SIZE checked load balancers. Its lbtrafficd doesn't run yet."""

    def __init__(self, lan: Lbtraffic, size: int = MANY) -> None:
        self.lan = lan
        self.node = self.lan.nodes[0]
        self.lan.fill_up(size, is_checked=True)
        self.lan.client.sysctl("net.ipv4.neigh.eth0.retrans_time_ms", 20)
        self.lan.client.sysctl("net.ipv4.neigh.eth0.mcast_solicit", 150)  # It gives up after 3 s.

    def start_first(self) -> float:
        """Returns the seconds until the node serves its first address, and waits for no other."""
        self.lan.forget_neighbours()
        self.node.traffic.log.write_text("")
        begin = time.monotonic()
        self.node.traffic.start()
        wait_for("an address", lambda: count_held(self.node) > 0, 0.01)
        return time.monotonic() - begin

    def start(self) -> tuple[float, float]:
        """Returns the seconds until the node serves its first address, and until all answer."""
        to_first = self.start_first()
        begin = time.monotonic() - to_first
        wait_for("all addresses", lambda: count_held(self.node) == self.lan.size, 0.01)
        await_all(self.lan)
        to_all = time.monotonic() - begin
        self.lan.rate(self.lan.size, 0)
        return to_first, to_all

    def await_checks(self) -> None:
        def is_online(sample: int) -> bool:
            address = listen_address(sample * self.lan.size // START_SAMPLES)
            health = self.node.request("GET", f"{RECORDS}/{address}/state")["backend_health"]
            return all(backend["ports"][0]["status"] == "online" for backend in health.values())

        wait_for("the health checks", lambda: all(map(is_online, range(1, START_SAMPLES + 1))), 0.5)

    def stop(self) -> float:
        """Returns the peak memory in MB."""
        peak = peak_memory(self.node.traffic.running_process())
        self.node.traffic.stop(signal.SIGKILL)
        self.node.run(self.lan.lab.build / "lbtrafficd", "--cleanup")
        return peak
