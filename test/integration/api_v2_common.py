"""What the tests of /2.0 share: requests, and networks to test with."""
import collections
import json

Response = collections.namedtuple("Response", "status headers body")

LBS = "/2.0/networks/ovn0/load-balancers"


def send(member, method, target, body=None, **headers):
    """HEADERS have underscores for hyphens. The body of the result is None if it is empty."""
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    headers["Lbstate-Timeout-Ms"] = "110000"
    with member.send(method, target, body, headers) as response:
        text = response.read()
        return Response(response.status, response.headers, json.loads(text) if text else None)


def expect(status, member, *request, **headers):
    response = send(member, *request, **headers)
    assert response.status == status, f"{request!r:.300}: {response.status} {response.body!r:.500}"
    return response


def get(member, target):
    return expect(200, member, "GET", target).body


def revision(member):
    return get(member, "/2.0")["revision"]


def refused(status, field, member, *request, **headers):
    """Checks that a request gets a problem with FIELD and changes nothing. Returns the problem."""
    before = revision(member)
    response = expect(status, member, *request, **headers)
    assert response.headers["Content-Type"] == "application/problem+json", response.headers
    assert response.body["status"] == status and response.body["detail"], response.body
    equal(response.body.get("field"), field)
    equal(revision(member), before)
    return response.body


def equal(found, expected):
    assert found == expected, f"found {found!r:.1000}, expected {expected!r:.1000}"


def transact(member, operations, **options):
    return expect(200, member, "POST", "/2.0/transactions",
                  {"operations": operations, **options}).body


def op(verb, kind, name=None, record=None, **fields):
    fields.update(op=verb, kind=kind, name=name, record=record)
    return {key: value for key, value in fields.items() if value is not None}


def lb_op(verb, name=None, record=None, network="ovn0", **fields):
    return op(verb, "load-balancer", name, record, network=network, **fields)


def load_balancer(address):
    """A usual record."""
    return {"listen_address": address, "description": "web", "config": {"user.team": "a"},
            "backends": [{"name": f"b{i}", "target_address": f"10.10.10.1{i}",
                          "target_port": "8080"}
                         for i in range(2)],
            "ports": [{"protocol": "tcp", "listen_port": "80,443", "target_backend": ["b0", "b1"]}]}


def ovn(name, uplink="up", **config):
    return {"name": name, "type": "ovn", "config": {
        "network": uplink, "ipv4.address": "10.10.10.1/24", "ipv4.nat": "true",
        "ipv6.address": "fd00::1/64", "ipv6.nat": "true", **config}}


def make_networks(member):
    transact(member, [
        op("create", "network", record={"name": "up", "type": "physical", "config": {
            "parent": "eth0", "ipv4.gateway": "192.0.2.1/24",
            "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200",
            "ipv4.routes": "198.18.0.0/15", "ipv6.routes": "2001:db8:5::/48"}}),
        op("create", "network", record=ovn("ovn0"))])


def pages(member, target):
    """Yields the items of each page. TARGET has a query."""
    cursor = ""
    while True:
        page = get(member, f"{target}&cursor={cursor}")
        yield page["items"]
        if not (cursor := page["next"]):
            return


def names(member, target, field="name"):
    return [item[field] for page in pages(member, target) for item in page]
