"""What the tests of backups share: running lbctl, and comparing all records of two servers."""
import collections
import contextlib
import http.server
import json
import pathlib
import socketserver
import subprocess
import threading
import types

from api_v2_common import send
from backup_keys import KEYS, MEMBER_SETTINGS
from cluster import CURRENT

DATA = pathlib.Path(__file__).resolve().parents[1] / "data"
REAL = [DATA / "real" / f"{name}.json" for name in ("projects", "networks", "load-balancers")]
FRONTENDS = {"load-balancer": "load-balancers", "forward": "forwards", "address": "addresses"}

# NUMBER is that of the name, or of a frontend's network. BODY is what /1.0 shows.
Record = collections.namedtuple("Record", "kind path project number body")


def number_of(name):
    return int(name[-1]) if name[-1].isdigit() else 0


def list_records(member, kinds=tuple(KEYS)):
    """Yields the records of KINDS."""
    if "server" in kinds:
        config = member.get("/1.0")["config"]
        config = {key: value for key, value in config.items() if key not in MEMBER_SETTINGS}
        yield Record("server", "/1.0", "default", 0, {"config": config})
    for kind, path in ("cluster-group", "/1.0/cluster/groups"), ("project", "/1.0/projects"):
        for body in member.get(f"{path}?recursion=1") if kind in kinds else ():
            own_path = f"{path}/{body['name'].replace(' ', '%20')}"
            # A list of groups lacks their configs.
            yield Record(kind, own_path, "default", 0,
                         member.get(own_path) if body["config"] is None else body)
    if set(kinds) <= {"server", "cluster-group", "project"}:
        return
    for network in member.get("/1.0/networks?recursion=1&all-projects=true"):
        path = f"/1.0/networks/{network['name']}"
        place = network["project"], number_of(network["name"])
        if network["type"] in kinds:
            yield Record(network["type"], path, *place, network)
        for kind in FRONTENDS if network["type"] in ("ovn", "lan") else ():
            if kind in kinds and (kind != "address" or network["type"] == "lan"):
                collection = f"{path}/{FRONTENDS[kind]}"
                # A project's restrictions may hide the network.
                body = send(member, "GET", f"{collection}?recursion=1&project={place[0]}").body
                for frontend in body["metadata"] or ():
                    yield Record(kind, f"{collection}/{frontend['listen_address']}", *place,
                                 frontend)


def differences(saved, restored, path=""):
    """Returns a line for each innermost value that differs."""
    if isinstance(saved, list) and isinstance(restored, list) and len(saved) == len(restored):
        saved, restored = dict(enumerate(saved)), dict(enumerate(restored))
    if isinstance(saved, dict) and isinstance(restored, dict):
        return [line for key in sorted(saved.keys() | restored.keys())
                for line in differences(saved.get(key), restored.get(key), f"{path}[{key}]")]
    return [f"{path}: saved {saved!r:.200}, restored {restored!r:.200}"] * (saved != restored)


def api_content(member, kinds=tuple(KEYS), with_weights=True):
    """Returns all that the API shows."""
    records = {}
    for record in list_records(member, kinds):
        body = record.body | {"used_by": sorted(record.body.get("used_by") or ())}
        if record.kind == "load-balancer" and with_weights:
            path = f"{record.path.replace('/1.0/', '/2.0/')}?project={record.project}"
            body["2.0"] = send(member, "GET", path).body.get("backends")
        records[f"{record.project}:{record.path}"] = body
    return records


def export_of(member):
    """Returns the export without its time."""
    export = json.loads(member.lbctl("export"))
    for project in export["projects"]:
        project.get("server", {}).pop("changed_at", None)
    return export


def lbctl(member, *arguments, code=0, text=None, program=CURRENT.lbctl):
    """Runs lbctl once, with TEXT or its JSON as input, and checks the exit code."""
    result = subprocess.run([program, "--socket", member.socket, *arguments], capture_output=True,
                            text=True, input=text if isinstance(text, str) else json.dumps(text))
    assert code in (None, result.returncode), f"{arguments}: {result.returncode}: {result.stderr}"
    return result


@contextlib.contextmanager
def relay(server, before_commit):
    """Yields a stand-in for SERVER that calls BEFORE_COMMIT with the text of each commit. If that
    returns true, the stand-in goes away."""
    path = server.state.parent / "relay.socket"

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            text = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            if text and '"dry_run"' not in text and before_commit(text):
                path.unlink()
                return
            response = send(server, self.command, self.path, json.loads(text or "null"))
            body = json.dumps(response.body).encode()
            with contextlib.suppress(BrokenPipeError):  # The client was killed.
                self.send_response_only(response.status)
                self.send_header("Content-Type", response.headers["Content-Type"])
                self.send_header("Content-Length", len(body))
                self.end_headers()
                self.wfile.write(body)

        do_POST = do_GET

    with socketserver.UnixStreamServer(str(path), Handler) as listener:
        threading.Thread(target=listener.serve_forever, args=[0.02]).start()
        try:
            yield types.SimpleNamespace(socket=str(path))
        finally:
            listener.shutdown()
            path.unlink(missing_ok=True)


def contains(text, *parts):
    for part in parts:
        assert part in text, f"{part!r} isn't in {text!r:.3000}"
