"""Applies the recipes of doc/how-to/recipes.md, and waits for their effect."""
import ftplib
import re

from fixture import blocks
from lab import Failure, wait_for

ATTEMPT_S = 2


def recipe(heading, index=0):
    return "\n".join(blocks("doc/how-to/recipes.md", heading)[index]) + "\n"


def apply(site, text):
    """Returns the listen address. A recipe must cause no warning."""
    result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "apply", "-",
                               stdin=text)
    assert (result.returncode, result.stderr) == (0, ""), result
    return re.search("listen_address: (.*)|$", text)[1]


def await_answers(ask, *expected, n=20):
    """Waits until N calls in a row have exactly the EXPECTED results."""
    def attempt():
        try:
            seen = {ask() for _ in range(n)}
        except (OSError, EOFError, ftplib.Error) as error:
            raise Failure(repr(error)) from error
        if seen != set(expected):
            raise Failure(str(seen))
        return True
    wait_for(f"the answers {expected}", attempt, pause_s=0.3)


def await_roles(site, address, *expected):
    """EXPECTED has "online", "other role" or the cause for each target. They are ordered by
    address, protocol and the listen port of their keys."""
    def attempt():
        seen = ["other role" if target.get("other_role") else target.get("cause", target["status"])
                for target in site.node.records("health").get(address, {}).get("targets", [])]
        if seen != list(expected):
            raise Failure(str(seen))
        return True
    wait_for(f"{expected} at {address}", attempt)
