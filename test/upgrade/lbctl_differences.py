"""The results of lbctl_commands that differ on purpose from those of a released lbctl.

A difference is accepted only if the released result was wrong. Tell users of it in
doc/reference/releases.md.
"""
from typing import NamedTuple

from other_programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, SCHEMA_1, SCHEMA_2

UP_TO_0_1_0 = (SCHEMA_1, SCHEMA_2, LAST_0_1_0)
UP_TO_0_3_0 = (*UP_TO_0_1_0, LAST_0_2_0, LAST_0_3_0)


class Difference(NamedTuple):
    releases: tuple
    command: str  # A part of each line that it concerns.
    aspect: str  # exit_code, output or stored.
    was: str  # A regular expression for the wrong part of the released result.
    now: str | None  # What replaces that part. None: all of the result is new.
    wrong_result: str


ACCEPTED = [
    Difference((LAST_0_4_0,), "healthcheck.send=-", "stored", '"PING"', r'"PING\\r\\n"',
               "A probe sent no line end, so a healthy backend didn't answer and went offline."),
    Difference((LAST_0_4_0,), "healthcheck.send -", "stored", '"QUIT"', r'"QUIT\\n"',
               "The same, with the key and its value as two words."),
    Difference((LAST_0_4_0,), "trust list -f csv", "output", r"client \(restricted\)", "client",
               "The type had a value that no certificate has, so a script missed the tenants."),
    Difference(UP_TO_0_3_0, "user.a=-", "stored", r'"line\\n"', '"line"',
               "The line end of echo became a part of the value."),
    Difference(UP_TO_0_3_0, "user.a=-", "stored", r"\\ufeff", "",
               "The byte order mark of an editor became a part of the value."),
    Difference(UP_TO_0_1_0, " /2.0/", "exit_code", "4", "0",
               "A request of /2.0 that had succeeded was reported with an unknown outcome."),
    Difference(UP_TO_0_1_0, " /2.0/", "output", r"^\[\]$", None,
               "The response to such a request wasn't printed."),
    Difference(UP_TO_0_1_0, "import backup.json", "stored", r'"10.0.0.5"}',
               '"10.0.0.5", "state": "off"}', "An import enabled the backends that were disabled."),
    Difference((SCHEMA_2, LAST_0_1_0), "forward list -f csv --all-projects", "output",
               "^default,ovn0", r"default,lan,203.0.113.20,,,1\n\g<0>",
               "The list of all networks left out those of the type lan."),
    Difference((SCHEMA_2, LAST_0_1_0), "export --project web", "output", "default/ovn0", None,
               "--project was ignored, so the file had the records of all projects."),
    Difference((SCHEMA_1,), "-f csv", "output", r'(?<=[,"])(=1\+1|- an item)', r"'\1",
               "A spreadsheet ran a user's text as a formula."),
]
