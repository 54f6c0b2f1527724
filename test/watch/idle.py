"""A daemon that gets no further write prunes short-lived request ids, after about a minute."""
from cluster import CURRENT, running_cluster, wait_for
from watching import LIST, add_uplink_and_network, create


def test_request_ids_are_pruned_without_a_write(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT))
    member = cluster.members[0]
    add_uplink_and_network(member)
    member.call("POST", LIST, {"listen_address": "198.19.0.1"}, {"Idempotency-Key": "key"})
    for i in range(20):
        last = create(member, i)
    ids = {"database": "global", "query": "SELECT revision FROM store_requests"}
    wait_for("all ids but the key and the newest to be pruned", lambda: member.call(
        "POST", "/internal/sql", ids)["Results"][0]["rows"] == [[3], [last]])
    assert member.count("SELECT revision FROM store_revision") == last
    assert member.count("SELECT count(*) FROM store_changes") == last
