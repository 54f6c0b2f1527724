"""What bench/run found out, as a table and as a plot."""
import html
import math
import re
import statistics
import time

Key = tuple[str, int]

SYSTEMS = ("lbstate", "etcd", "ovsdb")
# The rates. More of them is better.
OPERATIONS = {
    "create": "create, {} clients",
    "update": "update, {} clients",
    "get": "get, linearizable, {} clients",
    "get-local": "get, local, {} clients",
    "list": "list of 1,000, {} clients",
    "get-changing": "get, linearizable, {} clients, while 4 update",
    "update-beside-get": "update, 4 clients, while {} get",
    "list-changing": "list of 1,000, {} clients, while 4 update",
    "update-beside-list": "update, 4 clients, beside lists of {} clients",
    "mixed": "nine gets to one update, {} clients",
    "https-get": "get over HTTPS, linearizable, {} clients",
    "https-update": "update over HTTPS, {} clients",
    "https-create": "create over HTTPS, {} clients",
}

# How the other figures are told: text, unit. Less of them is better.
COSTS = {
    "cpu": ("CPU time of all nodes for 1,000 creates, {} clients", "s"),
    "written": ("written by each node for a create, {} clients", "KB"),
    "memory": ("memory of a node, {} records", "MB"),
    "disk": ("disk of a node, {} records", "MB"),
    "idle": ("CPU use of the busiest idle node, {} records", "%"),
    "list-pause": ("longest wait for a get beside lists and metrics, {} records", "ms"),
    "read-pause": ("longest wait for a local read, {} records", "ms"),
    "write-pause": ("longest wait for an update, {} records", "ms"),
    "restart": ("restart of a follower to its first write, {} records", "s"),
    "failover": ("kill of the leader to the next write, {} records", "s"),
    "restart-all": ("restart of all to the first write, {} records", "s"),
    "catch-up": ("catching up while 64 clients update, {} records", "s"),
    "filter": ("list with a filter for one address, {} records", "ms"),
    "networks": ("list of the networks' URLs, {} records", "ms"),
    "in-use": ("refusal to delete a network in use, {} records", "ms"),
    "routed": ("create of a routed network, {} records", "ms"),
    "describe": ("change of its description, {} records", "ms"),
    "import": ("import without a change, for each 1,000 of {} records", "ms"),
    "notify": ("acknowledgement to notification, median, {} watchers", "ms"),
    "notify-p99": ("acknowledgement to notification, 99th percentile, {} watchers", "ms"),
    "request-notify": ("request to notification, median, {} watchers", "ms"),
    "watcher-memory": ("memory of {} idle watchers", "MB"),
    "mixed-read-p50": ("get, median, {} clients", "ms"),
    "mixed-read-p99": ("get, 99th percentile, {} clients", "ms"),
    "mixed-write-p50": ("update, median, {} clients", "ms"),
    "mixed-write-p99": ("update, 99th percentile, {} clients", "ms"),
    "mixed-backlog": ("from the last request until {} watchers have all changes", "ms"),
    "mixed-memory": ("memory of a node with a full change log and watchers, {} records", "MB"),
}

# What lbstate is to reach: so many times the figure of etcd or of the best peer, or a figure with its unit.
GOALS = {
    ("create", 1): (1.1, "etcd"),
    ("create", 16): (2, "etcd"),
    ("create", 64): (2, "etcd"),
    ("create", 256): (2.5, "etcd"),
    ("update", 64): (2, "etcd"),
    ("get", 1): (1.5, "etcd"),
    ("get", 64): (4.4, "etcd"),
    ("get-local", 64): (5.9, "etcd"),
    ("list", 1): (7.7, "etcd"),
    ("get-changing", 64): (4, "etcd"),
    ("update-beside-get", 64): (1, "etcd"),
    ("list-changing", 1): (4, "etcd"),
    ("update-beside-list", 1): (1, "etcd"),
    ("https-get", 1): (1, "etcd"),
    ("https-get", 64): (1, "etcd"),
    ("https-update", 64): (1, "etcd"),
    ("https-create", 1): (1, "etcd"),
    ("https-create", 64): (1, "etcd"),
    ("cpu", 1): (1, "etcd"),
    ("cpu", 64): (0.5, "etcd"),
    ("written", 1): (20, "KB"),
    ("memory", 100000): (1, "etcd"),
    ("mixed-write-p50", 64): (1, "etcd"),
    ("mixed-write-p99", 64): (1, "etcd"),
    ("mixed-memory", 100000): (1, "etcd"),
    ("restart", 1000): (1, "etcd"),
    ("restart-all", 100000): (2, "s"),
    ("read-pause", 100000): (50, "ms"),
    ("write-pause", 100000): (50, "ms"),
    ("list-pause", 100000): (50, "ms"),
    ("idle", 100000): (0.5, "%"),
    ("notify", 100): (1, "best peer"),
    ("notify", 1000): (1, "best peer"),
    ("watcher-memory", 1000): (10, "MB"),
}


def number(value: float) -> str:
    """With three digits that matter."""
    if value >= 100:
        return f"{value:,.0f}"
    return f"{value:.{max(0, 2 - math.floor(math.log10(value)))}f}" if value > 0 else "0"


def median_with_spread(values: list[float], unit: str) -> str:
    median = statistics.median(values)
    text = f"{number(median)} {unit}"
    if len(values) > 1 and median > 0:
        text += f" ±{(max(values) - min(values)) / median * 50:.0f} %"
    return text


def markdown(rows: list[list[str]]) -> str:
    """A table that can be read as it is. The first row has the headings."""
    widths = [max(map(len, column)) for column in zip(*rows)]
    rows = [rows[0], ["-" * width for width in widths], *rows[1:]]
    return "".join("| " + " | ".join(map(str.ljust, row, widths)) + " |\n" for row in rows)


class Results:
    """The figures of all rounds. A key is what was measured, and the clients or records."""

    def __init__(self) -> None:
        self.values = {}  # key -> system -> a value for each round
        self.problems = []  # Cells that don't count.
        self.ends: list[tuple[float, str]] = []  # When each value came, and of which cell.

    def add(self, system: str, key: Key, value: float) -> None:
        self.values.setdefault(key, {}).setdefault(system, []).append(value)
        self.ends.append((time.monotonic(), f"{system}, {self.text(key)}"))

    def add_problem(self, system: str, key: Key, text: str) -> None:
        self.values.setdefault(key, {}).setdefault(system, [])
        self.problems.append(f"{system}, {self.text(key)}: {text}")

    @staticmethod
    def text(key: Key) -> str:
        what, amount = key
        text = OPERATIONS[what] if what in OPERATIONS else COSTS[what][0]
        return re.sub(r" 1 (client|watcher)s", r" 1 \1", text.format(f"{amount:,}"))

    def median(self, system, key):
        """None if no round counts."""
        values = self.values[key].get(system)
        return statistics.median(values) if values else None

    def cell(self, system: str, key: Key) -> str:
        values = self.values[key].get(system)
        if values is None:
            return "-"
        if not values:
            return "errors"
        return median_with_spread(values, "/s" if key[0] in OPERATIONS else COSTS[key[0]][1])

    def ratio(self, key: Key, peer: str) -> float | None:
        ours = self.median("lbstate", key)
        theirs = self.median(peer, key)
        return ours / theirs if ours is not None and theirs else None

    def goal(self, key):
        """The goal, and whether it is reached."""
        if key not in GOALS:
            return "", ""
        limit, of = GOALS[key]
        if of == "best peer":
            ours, *peers = medians = [self.median(system, key) for system in SYSTEMS]
            return "< both", "" if None in medians else "yes" if ours < limit * min(peers) else "no"
        is_rate = key[0] in OPERATIONS
        text = f"{'≥' if is_rate else '≤'} {limit} {'× etcd' if of == 'etcd' else of}"
        reached = self.ratio(key, "etcd") if of == "etcd" else self.median("lbstate", key)
        if reached is None:
            return text, ""
        return text, "yes" if (reached >= limit if is_rate else reached <= limit) else "no"

    def keys(self) -> list[Key]:
        order = [*OPERATIONS, *COSTS]
        return sorted(self.values, key=lambda key: (order.index(key[0]), key[1]))

    def table(self) -> str:
        peers = [peer for peer in SYSTEMS[1:] if any(peer in row for row in self.values.values())]
        systems = [SYSTEMS[0], *peers]
        rows = [["", *systems, *(f"lbstate / {peer}" for peer in peers), "goal", "reached"]]
        for key in self.keys():
            ratios = [self.ratio(key, peer) for peer in peers]
            rows.append([self.text(key), *(self.cell(system, key) for system in systems),
                         *("" if ratio is None else f"{ratio:.2f}" for ratio in ratios),
                         *self.goal(key)])
        problems = [f"- {problem}\n" for problem in self.problems]
        if problems:
            problems.insert(0, "\nDon't count, because clients got errors:\n\n")
        return markdown(rows) + "".join(problems)

    def plot(self, title):
        """SVG: the rates as bars on a logarithmic scale."""
        colours = ("#d1495b", "#3d7ea6", "#8a9a5b")
        keys = [key for key in self.keys() if key[0] in OPERATIONS]
        medians = {(key, system): self.median(system, key) for key in keys for system in SYSTEMS}
        rates = [rate for rate in medians.values() if rate]
        low = math.floor(math.log10(min(rates, default=1)))
        high = max(low + 1, math.ceil(math.log10(max(rates, default=10))))
        left, top, width, bar, group = 320, 64, 520, 11, 42
        bottom = top + group * len(keys)

        def x(value):
            return left + width * (math.log10(value) - low) / (high - low)

        def text(at_x, at_y, words, more=""):
            return f'<text x="{at_x:.0f}" y="{at_y:.0f}"{more}>{html.escape(words)}</text>\n'

        svg = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{left + width + 80}" '
               f'height="{bottom + 30}" font-family="sans-serif" font-size="12">\n'
               '<rect width="100%" height="100%" fill="white"/>\n',
               text(12, 22, title, ' font-size="14" font-weight="bold"')]
        for i, (system, colour) in enumerate(zip(SYSTEMS, colours)):
            svg.append(f'<rect x="{left + 90 * i}" y="36" width="11" height="11" fill="{colour}"/>\n')
            svg.append(text(left + 90 * i + 16, 46, system))
        for power in range(low, high + 1):
            at = x(10 ** power)
            svg.append(f'<path d="M{at:.0f} {top - 6}V{bottom}" stroke="#ddd"/>\n')
            svg.append(text(at, bottom + 18, f"{10 ** power:,}/s", ' text-anchor="middle"'))
        for row, key in enumerate(keys):
            y = top + group * row
            svg.append(text(left - 8, y + 1.5 * bar + 4, self.text(key), ' text-anchor="end"'))
            for i, (system, colour) in enumerate(zip(SYSTEMS, colours)):
                rate = medians[key, system]
                if rate:
                    svg.append(f'<rect x="{left}" y="{y + bar * i}" width="{x(rate) - left:.0f}" '
                               f'height="{bar - 1}" fill="{colour}"/>\n')
                    svg.append(text(x(rate) + 4, y + bar * (i + 1) - 2, number(rate),
                                    ' font-size="10"'))
        return "".join([*svg, "</svg>\n"])
