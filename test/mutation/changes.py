"""Finds the small changes that can be made to the functions of a C file."""
import hashlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

TOKEN = re.compile(r"""
    (?P<skipped> /\*.*?\*/ | //[^\n]* | \#(?:\\\n|[^\n])* )
    | "(?:\\.|[^"\\])*" | '(?:\\.|[^'\\])*' | \w+
    | <<=? | >>=? | -> | && | \|\| | \+\+ | -- | [-+*/%&|^<>=!]= | \S
""", re.DOTALL | re.VERBOSE)

REPLACEMENTS = {
    "comparison": {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "=="},
    "logic": {"&&": "||", "||": "&&"},
}
OPPOSITES = {"true": "false", "false": "true"}
JUMPS = {"return", "break", "continue", "goto"}
# No test can see these calls, or only by the text of a log.
UNSEEN = {"assert", "static_assert", "_Static_assert", "log_event", "log_write"}
# Only a sanitizer would miss these calls.
FREES = re.compile(r"(\w+_)?free|json_decref|arena_close")


@dataclass(frozen=True)
class Change:
    path: str
    line: int
    column: int
    kind: str
    start: int
    end: int
    replacement: str

    @property
    def name(self) -> str:
        return f"{self.path}:{self.line}:{self.column}:{self.kind}"

    def apply(self, text: str) -> str:
        return text[:self.start] + self.replacement + text[self.end:]


class Finder:
    """Walks through the statements. It relies on the project's style: each body has braces.

    All positions are indexes of tokens, and a range excludes its end.
    """

    def __init__(self, path: str, text: str) -> None:
        self.path = path
        self.text = text
        self.tokens = [token for token in TOKEN.finditer(text) if not token["skipped"]]
        self.words = [token[0] for token in self.tokens]
        self.unseen = UNSEEN | set(re.findall(r"^static void (log_\w+)\(", text, re.MULTILINE))
        self.closing: dict[int, int] = {}
        opened = []
        for i, word in enumerate(self.words):
            if word in ("(", "[", "{"):
                opened.append(i)
            elif word in (")", "]", "}"):
                self.closing[opened.pop()] = i

    def in_file(self) -> Iterator[Change]:
        for i, end in self.closing.items():
            is_function = (self.words[i] == "(" and self.words[end + 1:end + 2] == ["{"]
                           and self.column(end + 1) == 1)
            if is_function and self.words[i - 1] not in self.unseen:
                yield from self.in_block(end + 1)

    def statements(self, brace: int) -> Iterator[tuple[int, int]]:
        """A label, and each branch of an `if`, counts as a statement."""
        start = i = brace + 1
        while i < self.closing[brace]:
            word = self.words[i]
            is_label = word == ":" and (i == start + 1 or self.words[start] == "case")
            is_body = word == "{" and self.is_head(start, i)
            i = self.closing.get(i, i) + 1
            if word == ";" or is_label or is_body:
                yield start, i
                start = i

    def is_head(self, start: int, end: int) -> bool:
        """True for what precedes a body; false for what precedes an initializer."""
        start += self.words[start] in ("else", "do")
        return start == end or (self.words[start] != "return"
                                and self.closing.get(start + 1) == end - 1)

    def is_unseen(self, start: int, end: int) -> bool:
        if self.words[start] == "if" and self.words[end - 1] == "}" and self.words[end] != "else":
            body = self.statements(self.closing[start + 1] + 1)
            return all(self.is_unseen(*statement) for statement in body)
        return self.words[start] in self.unseen

    def in_block(self, brace: int) -> Iterator[Change]:
        for start, end in self.statements(brace):
            start += self.words[start] == "else"
            if self.is_unseen(start, end):
                continue
            if self.words[end - 1] == "}":
                body = next(i for i in range(start, end) if self.closing.get(i) == end - 1)
                if self.words[start] == "if":
                    yield from self.of_condition(start, body, end)
                yield from self.of_operators(start, body)
                yield from self.in_block(body)
            elif self.words[end - 1] == ";":
                yield from self.of_statement(start, end)
                yield from self.of_operators(start, end)

    def of_condition(self, start: int, body: int, end: int) -> Iterator[Change]:
        yield self.change("inverted", start + 2, body - 1, "!(", ")")
        leaves = any(self.words[first] in JUMPS for first, _ in self.statements(body))
        if leaves and self.words[end] != "else":
            yield self.change("unchecked", start + 2, body - 1, "(", ") && 0")

    def of_statement(self, start: int, end: int) -> Iterator[Change]:
        first, second = self.words[start], self.words[start + 1]
        is_declaration = first.isidentifier() and (second.isidentifier() or second == "*")
        if first == "return" and second in OPPOSITES:
            yield self.replace("result", start + 1, OPPOSITES[second])
        elif not (is_declaration or first in JUMPS or first in ("while", ";")
                  or FREES.fullmatch(first)):
            # The statement stays in the text, so that its variables are still used.
            yield self.change("removed", start, end, "if (0) { ", " }")

    def of_operators(self, start: int, end: int) -> Iterator[Change]:
        for i in range(start, end):
            for kind, replacements in REPLACEMENTS.items():
                if self.words[i] in replacements:
                    yield self.replace(kind, i, replacements[self.words[i]])

    def column(self, i: int) -> int:
        return self.tokens[i].start() - self.text.rfind("\n", 0, self.tokens[i].start())

    def change(self, kind: str, start: int, end: int, before: str, after: str) -> Change:
        old = self.text[self.tokens[start].start():self.tokens[end - 1].end()]
        return self.replace(kind, start, before + old + after, end - start)

    def replace(self, kind: str, i: int, replacement: str, n_tokens: int = 1) -> Change:
        start, end = self.tokens[i].start(), self.tokens[i + n_tokens - 1].end()
        line = self.text.count("\n", 0, start) + 1
        return Change(self.path, line, self.column(i), kind, start, end, replacement)


def find(path: str, text: str) -> list[Change]:
    return list(Finder(path, text).in_file())


def shuffled(changes: Iterable[Change], seed: int) -> list[Change]:
    """The order of two changes depends on nothing but their names and SEED."""
    return sorted(changes, key=lambda c: hashlib.sha256(f"{seed} {c.name}".encode()).digest())
