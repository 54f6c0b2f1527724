"""The seconds in which the manual promises a recovery, for the facts of model.py."""
import re

from layout import CHECKED, RESPONSE_S, RESTART_S
from routing import EXAMPLES, PATIENT_BFD_MS

# doc/reference/failover.md
MOVE_S = 1
DEAD_BACK_LINK_S = 3
STOPPED_S = 5  # lbtrafficd is stopped, or has started without a majority.
GATEWAY_S = 7
PREFERRED_S = 10
NO_STORE_S = 15
REMINDER_S = 30  # For a neighbour that has missed a move.
# doc/reference/health-checks.md, for a silent backend
CHECK_S = (int(CHECKED["healthcheck.failure_count"]) + 1) * int(CHECKED["healthcheck.interval"])
# A longer timeout also applies to connecting.
LONGER_CHECK_S = int(CHECKED["healthcheck.failure_count"]) * (
    RESPONSE_S - int(CHECKED["healthcheck.timeout"]))
# doc/reference/health-checks.md, for one client: it repeats its SYN, or no other backend would
# help.
SECOND_TRY_S = 1
AFFINITY_TRY_S = 3
REFUSAL_S = 3
HIDDEN_S = 1.5  # For so long the holder's kernel hides a backend's refusals.
# doc/reference/floating-addresses.md: the address leaves the interface of a dead or frozen
# lbtrafficd.
EXPIRY_S = 8
# doc/reference/firewalls.md
NOTICE_S = 9
REPLIES_S = 15
# doc/how-to/troubleshooting.md
CONFLICT_AFTER_MOVE_S = 4
# doc/reference/status.md
GIVEN_UP_S = 4
SELF_TEST_S = 15
# doc/reference/bgp.md, with the lab's BFD and the timers of contrib/bgp
BFD_S = 3 * PATIENT_BFD_MS / 1000
HOLD_S = int(re.search(r"^ *hold time (\d+);", (EXAMPLES / "bird.conf").read_text(), re.M)[1])
SESSION_S = 10
NO_SESSION_S = 5 + 1  # lbtrafficd looks for sessions once a second.
PATIENCE_S = int(CHECKED["healthcheck.interval"]) + 1

# The manual has no figure for a change of a record or a restart. A new address may have to pass
# its checks and to find a holder.
CHANGE_S = CHECK_S + MOVE_S


def until_withdrawn(layout):
    return (BFD_S if layout.has_bfd else HOLD_S) + RESTART_S * layout.is_graceful


def after_loss(layout, fact):
    part, *where = fact
    if part == "port" and where[0] in layout.routers:
        return until_withdrawn(layout)
    if part == "port" and where[0] in layout.nodes:
        if where[1] in (link for _, link in layout.uplinks):
            # The leader prefers a standby once the lease has expired.
            return max(NO_STORE_S + MOVE_S, until_withdrawn(layout))
        if where[1] == "front" and not layout.is_bgp:
            return MOVE_S
        if where[1] == layout.cluster_link:
            return NO_STORE_S + MOVE_S
        return max(DEAD_BACK_LINK_S, CHECK_S + MOVE_S)
    return {"lbstated": NO_STORE_S + MOVE_S, "lbtrafficd": STOPPED_S + MOVE_S,
            "speaker": BFD_S + RESTART_S * layout.is_graceful,
            "firewall": NOTICE_S + MOVE_S, "forwarding": NOTICE_S + MOVE_S,
            "closed": NOTICE_S + MOVE_S, "evacuated": MOVE_S,
            "router": GATEWAY_S + MOVE_S}.get(part, CHANGE_S)


def after_repair(layout, fact):
    if layout.is_bgp and fact[0] in ("port", "speaker"):
        return SESSION_S
    return {"lbstated": STOPPED_S, "lbtrafficd": STOPPED_S, "owner": GIVEN_UP_S + CHECK_S}.get(
        fact[0], CHANGE_S)


def find_promise(network, knowledge, before):
    """Returns the seconds for the step that has led from the broken facts BEFORE to the present."""
    def longest(find, facts):
        return max((find(network.layout, fact) for fact in facts), default=0)

    now, records = network.model.broken, network.records.values()
    seconds = max(longest(after_loss, now - before), longest(after_repair, before - now))
    seconds = seconds or CHANGE_S
    if any(fact[0] == "port" for fact in now - before) and any(
            record.is_checked and record.check != "plain" for record in records):
        seconds = max(seconds, CHANGE_S + LONGER_CHECK_S)
    if network.layout.has_whole_routes and any(fact[0] == "port" for fact in now - before):
        seconds += PATIENCE_S
    if network.missed_move & (before - now):
        seconds += REMINDER_S
    # An address may first go to a node whose own fault shows only then.
    seconds += longest(after_loss, now & before)
    if not all(map(network.able_nodes, records)):  # The status must find out.
        # If the holder has lost the store, only the next holder can tell.
        lacks_store = longest(after_loss, now - before) > NO_STORE_S
        seconds = max(seconds, NOTICE_S + lacks_store * (NO_STORE_S + MOVE_S))
        if any(fact[0] == "port" and fact[1] in network.layout.routers for fact in now - before):
            seconds = max(seconds, until_withdrawn(network.layout) + NO_SESSION_S)
    if any(knowledge.has_self_test(record) and knowledge.leaves_no_trace(record)
           for record in records):
        seconds = max(seconds, SELF_TEST_S)
    if any(knowledge.checks_replies(record) and knowledge.leaves_no_trace(record)
           for record in records):
        seconds = max(seconds, REPLIES_S)
    if any(fact[0] == "lbtrafficd" for fact in now - before) and any(
            record.is_floating for record in records):
        seconds = max(seconds, EXPIRY_S)
    if any(record.preferred for record in records):  # The return is a move, too.
        seconds = max(seconds,
                      PREFERRED_S + MOVE_S + CONFLICT_AFTER_MOVE_S * (("stranger",) in now))
    return seconds
