"""Runs the lines of the file lbctl_commands with an lbctl, and compares the results of two runs.

Each run has a new server of this tree. A line has three results: its exit code, its output if that
is for programs, and what it has stored. Its JSON and YAML may have gained further fields.
"""
import collections
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess

import yaml

from cluster import CURRENT, LIMIT_S, running_cluster
from full_record import RECORD
from lbctl_differences import ACCEPTED
from remote_common import await_https, make_certificate

Line = collections.namedtuple("Line", "text exit_code")
Result = collections.namedtuple("Result", "exit_code output stored")

USAGE = 2
TREES = re.compile(r"(-f|--format) (json|yaml)|lbctl ([\w-]+ )*(show|export|query)\b")
TEXTS = re.compile(r"(-f|--format) csv| -q\b|lbctl ([\w-]+ )*get\b")
NAMES = ("listen_address", "name", "server_name")
FILES = {
    "full.json": json.dumps(RECORD),
    "haproxy.cfg": "listen web\n mode tcp\n bind 100.65.0.3:80\n server a 10.0.0.4:8080\n",
    "set.yaml": "".join(f"- {{kind: load-balancer, network: lan, listen_address: 203.0.113.{n}}}\n"
                        for n in (40, 41))}
# What differs between two runs of one lbctl, and the words of errors, which are for people.
MASKS = {
    r"-----BEGIN .*?-----END [A-Z ]+-----": "PEM",
    r"\beyJ[\w+/=-]{40,}": "TOKEN",
    r"\b([0-9a-f]{64}|[0-9a-f]{32}|[0-9a-f]{16})\b": "HASH",
    r"(?<=HTTPS_ADDRESS,,)[0-9a-f]{12}": "HASH",
    r"\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z| UTC)?": "TIME",
    r'("(entry|time)": ?)\d+': r"\g<1>0",
    r'("error": ?")([^"\\]|\\.)+': r"\1TEXT"}


def read_lines():
    texts = pathlib.Path(__file__).with_name("lbctl_commands").read_text().splitlines()
    return [Line(command, int(code or 0)) for text in texts if text and not text.startswith("#")
            for command, _, code in [text.partition("  # exit ")]]


class Run:
    """The server MEMBER, and a folder for the files of the lines. It gets those of CERTIFICATES."""

    def __init__(self, member, certificates):
        self.member = member
        self.folder = member.state.parent / "client"
        shutil.copytree(certificates, self.folder)
        for name, text in FILES.items():
            (self.folder / name).write_text(text)
        host, port = member.address.split(":")
        self.addresses = {"ADDRESS": member.address, "HTTPS_ADDRESS": f"{host}:{int(port) + 1}"}
        self.mask_item = functools.cache(self.mask)
        self.revision = 0
        self.state = self.read_state()

    def mask(self, text):
        for name, address in self.addresses.items():
            text = text.replace(address, name)
        text = text.replace(str(self.member.state.parent), "FOLDER")
        for pattern, replacement in MASKS.items():
            text = re.sub(pattern, replacement, text, flags=re.S)
        return text

    def read_state(self):
        """Returns a text for each record, member and token, and each file of lbctl's settings."""
        export = self.member.get("/internal/export")
        self.revision = self.member.get("/2.0")["revision"]
        if self.member.get("/1.0/cluster")["enabled"]:
            export["members"] = self.member.get("/1.0/cluster/members?recursion=1")
        tokens = self.member.get("/1.0/operations?recursion=1").get("running") or []
        export["tokens"] = [token["metadata"] for token in tokens]
        files = [str(path.relative_to(self.folder)) for path in self.folder.glob("settings/*/**/*")
                 if path.is_file()]
        return {*files, *map(self.mask_item, items_of("", export))}

    def execute(self, lbctl, line):
        programs = os.path.dirname(os.path.abspath(lbctl))
        environment = {
            **{key: value for key, value in os.environ.items() if not key.startswith("LBSTATE_")},
            **self.addresses, "REVISION": str(self.revision), "TZ": "UTC",
            "PATH": f"{programs}:{os.environ['PATH']}", "LBSTATE_SOCKET": self.member.socket,
            "XDG_CONFIG_HOME": str(self.folder / "settings")}
        return subprocess.run(["bash", "-o", "pipefail", "-c", line.text], cwd=self.folder,
                              env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=LIMIT_S)

    def result_of(self, line, process):
        """STORED has only what LINE has added and removed, not the effects of earlier lines."""
        if "core.https_address=" in line.text:
            await_https(self.member)
        before, self.state = self.state, self.read_state()
        is_for_programs = TREES.search(line.text) or TEXTS.search(line.text)
        added = sorted(self.state - before)
        removed = sorted({*map(name_of, before)} - {*map(name_of, self.state)})
        return Result(process.returncode,
                      self.mask(process.stdout.decode()) if is_for_programs else "",
                      "\n".join([*added, *(f"removed: {name}" for name in removed)]))


def items_of(place, value):
    """Yields "PLACE/NAME: JSON" for the records in the lists of an export, and for its settings."""
    if isinstance(value, list):
        for record in value:
            name = next((record[key] for key in NAMES if key in record), "")
            yield f"{place}/{record.get('project', '')}/{name}: {json.dumps(record)}"
    elif isinstance(value, dict):
        for key, part in value.items():
            yield from items_of(f"{place}/{key}", part)
    elif place.count("/") > 1:  # The others describe the export itself.
        yield f"{place}: {json.dumps(value)}"


def name_of(item):
    return item.partition(": ")[0]


def is_unknown(line, process):
    """True: LINE needs a command, an option or a form of an argument that came later."""
    return process.returncode == USAGE and line.exit_code != USAGE and (
        line.exit_code == 0 or re.search(rb"Unknown (command|option)", process.stderr))


def run_lines(lbctl, certificates):
    """Returns a Result for each line, or None if LBCTL doesn't know it. The present lbctl then runs
    that line, so that later lines find the same records."""
    results = []
    with running_cluster(CURRENT) as cluster:
        run = Run(cluster.members[0], certificates)
        for line in read_lines():
            process = run.execute(lbctl, line)
            is_replaced = lbctl != CURRENT.lbctl and is_unknown(line, process)
            if is_replaced:
                process = run.execute(CURRENT.lbctl, line)
            if is_replaced or lbctl == CURRENT.lbctl:
                assert process.returncode == line.exit_code, (line, process.stderr)
            result = run.result_of(line, process)
            results.append(None if is_replaced else result)
    return results


def without_additions(new, old):
    """Returns NEW without the fields that OLD lacks."""
    if isinstance(new, dict) and isinstance(old, dict):
        return {key: without_additions(value, old[key]) for key, value in new.items() if key in old}
    if isinstance(new, list) and isinstance(old, list):
        return [*map(without_additions, new, old), *new[len(old):]]
    return new


def parse(text):
    """Returns the values of a stream of JSON lines, or the documents of JSON or YAML."""
    try:
        return [json.loads(line) for line in text.splitlines()]
    except ValueError:
        return list(yaml.safe_load_all(text))


def texts_of(line, aspect, old, new):
    """Returns two texts that are equal if a program gets the same from both results."""
    old, new = getattr(old, aspect), getattr(new, aspect)
    if old != new and aspect == "output" and TREES.search(line.text):
        old, new = parse(old), parse(new)
        return [json.dumps(each, sort_keys=True) for each in (old, without_additions(new, old))]
    return str(old), str(new)


def accepted_for(release, line, aspect, was):
    return [each for each in ACCEPTED if release in each.releases and aspect == each.aspect and
            each.command in line.text and re.search(each.was, was)]


def compare(release, old_results, new_results):
    """Fails for a difference that isn't accepted, and for an accepted one that doesn't occur."""
    unused = {each for each in ACCEPTED if release in each.releases}
    faults = []
    for line, old, new in zip(read_lines(), old_results, new_results, strict=True):
        for aspect in Result._fields if old else ():
            was, now = texts_of(line, aspect, old, new)
            corrected = was
            for each in accepted_for(release, line, aspect, was) if was != now else ():
                corrected = now if each.now is None else re.sub(each.was, each.now, corrected)
                unused.discard(each)
            if corrected != now:
                faults.append(f"{line.text}\n  {aspect} with {release}: {was}\n  now: {now}")
    faults += [f"This difference no longer occurs: {each}" for each in unused]
    if faults:
        raise AssertionError("\n".join(faults))


def make_certificates(folder):
    """All runs share them, so that their fingerprints are equal."""
    for name in "admin", "tenant":
        make_certificate(folder, name)
    return folder
