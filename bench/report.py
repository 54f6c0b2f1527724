"""What bench/run found out, as a table."""
import math
import statistics
import time

Key = tuple[str, int]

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
}

# How the other figures are told: text, unit. Less of them is better.
COSTS = {
    "cpu": ("CPU time of all nodes for 1,000 creates, {} clients", "s"),
    "written": ("written by each node for a create, {} clients", "KB"),
}

# What lbstate is to reach: so many times the figure of etcd, or a figure with its unit.
GOALS = {
    ("create", 1): (1.1, "etcd"),
    ("create", 64): (2, "etcd"),
    ("update", 4): (1.3, "etcd"),
    ("update", 64): (2, "etcd"),
    ("get", 64): (4.4, "etcd"),
    ("get-local", 64): (5.9, "etcd"),
    ("list", 1): (7.7, "etcd"),
    ("get-changing", 64): (4, "etcd"),
    ("update-beside-get", 64): (1, "etcd"),
    ("list-changing", 1): (4, "etcd"),
    ("update-beside-list", 1): (1, "etcd"),
    ("cpu", 1): (1, "etcd"),
    ("cpu", 64): (0.5, "etcd"),
    ("written", 1): (20, "KB"),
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
    """The figures of all turns. A key is what was measured, and the clients."""

    def __init__(self) -> None:
        self.values: dict[Key, dict[str, list[float]]] = {}  # Of each system, a value a turn.
        self.problems: list[str] = []  # Cells that don't count.
        self.ends: list[tuple[float, str]] = []  # When each value came, and of which cell.

    def add(self, system: str, key: Key, value: float) -> None:
        self.values.setdefault(key, {}).setdefault(system, []).append(value)
        self.ends.append((time.monotonic(), f"{system}, {self.text(key)}"))

    def add_problem(self, system: str, key: Key, text: str) -> None:
        self.values.setdefault(key, {}).setdefault(system, [])
        self.problems.append(f"{system}, {self.text(key)}: {text}")

    @staticmethod
    def text(key: Key) -> str:
        what, clients = key
        text = OPERATIONS[what] if what in OPERATIONS else COSTS[what][0]
        return text.format(clients).replace(" 1 clients", " 1 client")

    def median(self, system: str, key: Key) -> float | None:
        """None if no turn counts."""
        values = self.values[key].get(system)
        return statistics.median(values) if values else None

    def cell(self, system: str, key: Key) -> str:
        values = self.values[key].get(system)
        if values is None:
            return "-"
        if not values:
            return "errors"
        return median_with_spread(values, "/s" if key[0] in OPERATIONS else COSTS[key[0]][1])

    def ratio(self, key: Key) -> float | None:
        ours = self.median("lbstate", key)
        theirs = self.median("etcd", key)
        return ours / theirs if ours is not None and theirs else None

    def goal(self, key: Key) -> tuple[str, str]:
        """The goal, and whether it is reached."""
        limit, of = GOALS[key]
        is_rate = key[0] in OPERATIONS
        text = f"{'≥' if is_rate else '≤'} {limit} {'× etcd' if of == 'etcd' else of}"
        reached = self.ratio(key) if of == "etcd" else self.median("lbstate", key)
        if reached is None:
            return text, ""
        return text, "yes" if (reached >= limit if is_rate else reached <= limit) else "no"

    def keys(self) -> list[Key]:
        order = [*OPERATIONS, *COSTS]
        return sorted(self.values, key=lambda key: (order.index(key[0]), key[1]))

    def table(self) -> str:
        rows = [["", "lbstate", "etcd", "lbstate / etcd", "goal", "reached"]]
        for key in self.keys():
            ratio = self.ratio(key)
            rows.append([self.text(key), self.cell("lbstate", key), self.cell("etcd", key),
                         "" if ratio is None else f"{ratio:.2f}", *self.goal(key)])
        problems = [f"- {problem}\n" for problem in self.problems]
        if problems:
            problems.insert(0, "\nDon't count, because clients got errors:\n\n")
        return markdown(rows) + "".join(problems)
