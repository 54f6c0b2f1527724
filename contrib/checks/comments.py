"""Removes from a source file the comments that can't change what its program does."""
import ast
import fnmatch
import re

# generate-database reads the comments of these headers, and copies some into its output.
GENERATOR_INPUTS = ("src/entity/*", "test/unit/kind/*", "test/golden/*/*")
C_LITERAL_OR_COMMENT = re.compile(
    rb""""[^"\\\n]*(?:\\.[^"\\\n]*)*"|'[^'\\\n]*(?:\\.[^'\\\n]*)*'|/\*.*?\*/|//[^\n]*""", re.S)
# The build strips no comment from a line that continues another.
NFT_CONTINUED_OR_COMMENT = re.compile(rb"^((?:.*\\.*\n)+.*)|^ *#.*\n| *#.*", re.M)
# The compilers warn of the first two in a comment, and read the third. contrib/tarball/check-needs
# looks for the names of curl's options.
FOR_BUILDS = rb"./\*|\?\?|(?i:fall[s -]*thr)|CURL(M?OPT|INFO)_|generate-database:"
FOR_TIDY = rb"NOLINT"


def c_code(text: bytes, kept: bytes) -> bytes:
    """Comments that match KEPT stay. Only the directives of the preprocessor keep their lines."""
    def replace(match: re.Match[bytes]) -> bytes:
        if match[0].startswith(b"/") and not re.search(kept, match[0], re.S):
            return b" "
        return match[0].hex().encode().join([b"<", b">"])  # It keeps the spaces of a literal.

    lines = C_LITERAL_OR_COMMENT.sub(replace, text.replace(b"\\\n", b"")).split(b"\n")
    return b" ".join(b"\n%s\n" % b" ".join(words) if words[0].startswith(b"#") else b" ".join(words)
                     for line in lines if (words := line.split()))


def code(file: str, text: bytes) -> bytes:
    """Returns what a build or an interpreter takes from TEXT, which is the content of FILE.

    In other languages than C, nftables and Python, all of TEXT counts. For example, shell scripts
    print their first comment as their help.
    """
    if any(fnmatch.fnmatchcase(file, pattern) for pattern in GENERATOR_INPUTS):
        return text
    if file.endswith((".c", ".h")):
        return c_code(text, FOR_BUILDS)
    if file.startswith("src/") and file.endswith(".nft"):
        return NFT_CONTINUED_OR_COMMENT.sub(rb"\1", text)
    if file.endswith(".py"):
        try:
            program = ast.unparse(ast.parse(text)).encode()
        except (SyntaxError, ValueError):
            return text
        return text.partition(b"\n")[0] + b"\n" + program if text.startswith(b"#!") else program
    return text


def includes_and_strings(text: bytes) -> bytes:
    """Returns those parts of the C file TEXT in which it may name another file."""
    strings = [each for each in C_LITERAL_OR_COMMENT.findall(text) if each.startswith(b'"')]
    return b"\n".join([*re.findall(rb"(?m)^#include \S+", text), *strings])


def for_tidy(text: bytes) -> bytes:
    """Returns the C code of TEXT with clang-tidy's comments, and without the project's includes."""
    return c_code(re.sub(rb'(?m)^#include ".*"', b"", text), FOR_TIDY)
