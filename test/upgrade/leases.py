"""Plays the lbtrafficd of a member of cluster.py."""
import json
import subprocess
import threading

from cluster import Failure, wait_for

LEASE = "/internal/traffic/lease"
HEALTH = "/internal/traffic/health"
LEVEL = 5  # LEASE_LEVEL of src/entity/traffic_body.h.
ROUTES = ["198.18.0.0/16", "2001:db8::/64"]


class Node:
    """Renews the lease of a member until it is stopped. A field that is None is left out.

    Releases before 0.5.0 know only the METHOD POST.
    """

    def __init__(self, member, method="PUT", **fields):
        self.member = member
        self.method = method
        self.lease = {"phase": "serving", "routes": ROUTES, "level": LEVEL}
        self.set(**fields)
        self.id = wait_for("a lease", lambda: member.call(method, LEASE, self.lease))["member_id"]
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.renew, daemon=True)
        self.thread.start()

    def renew(self):
        while not self.stopped.wait(0.2):
            try:
                self.member.call(self.method, LEASE, self.lease, {"Lbstate-Timeout-Ms": "500"})
            except Failure:
                pass

    def set(self, **fields):
        self.lease = {key: value for key, value in (self.lease | fields).items()
                      if value is not None}

    def follow(self, revision):
        """The next leases are about the records of REVISION."""
        self.set(revision=revision)

    def stop(self):
        self.stopped.set()
        self.thread.join()


def check(member, *options):
    return subprocess.run([member.release.lbctl, "--socket", member.socket, "status", "--check",
                           *options], capture_output=True, text=True)


def await_verdict(member, verdict, *causes):
    """Waits until the causes of the problems have all CAUSES. Returns the status."""
    def attempt():
        result = check(member, "--format", "json")
        if not result.stdout:
            raise Failure(result.stderr)
        status = json.loads(result.stdout)
        assert result.returncode == (0 if status["verdict"] == "served" else 1), result
        found = "\n".join(problem["cause"] for problem in status["problems"])
        if status["verdict"] != verdict or not all(cause in found for cause in causes):
            raise Failure(f"{status['verdict']}: {status['problems']}")
        return status
    return wait_for(f"the verdict {verdict} with {causes} on {member.name}", attempt)
