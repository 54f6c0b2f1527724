"""Which changes `make mutate` chooses."""
import changes
from folders import TOP


def changed(body, before=""):
    """Returns all changed forms of the function's BODY."""
    head, tail = before + "int f(int a)\n{\n", "\n}\n"
    text = head + body + tail
    return {c.apply(text).removeprefix(head).removesuffix(tail) for c in changes.find("f.c", text)}


def test_a_check():
    assert changed("if (a < 1 || g(a)) { return false; }") == {
        "if (!(a < 1 || g(a))) { return false; }",
        "if ((a < 1 || g(a)) && 0) { return false; }",
        "if (a <= 1 || g(a)) { return false; }",
        "if (a < 1 && g(a)) { return false; }",
        "if (a < 1 || g(a)) { return true; }",
    }


def test_branches_and_loops():
    assert changed("if (a) { return 1; } else if (b) { } else { a++; }") == {
        "if (!(a)) { return 1; } else if (b) { } else { a++; }",
        "if (a) { return 1; } else if (!(b)) { } else { a++; }",
        "if (a) { return 1; } else if (b) { } else { if (0) { a++; } }",
    }
    assert changed("do { g(); } while (a == 1);") == {
        "do { if (0) { g(); } } while (a == 1);", "do { g(); } while (a != 1);"}
    assert changed("switch (a) { case 1: g(); break; default: break; }") == {
        "switch (a) { case 1: if (0) { g(); } break; default: break; }"}


def test_statements_are_removed_but_not_declarations():
    assert changed("struct s *p = g(); int v[] = {1}; *p = (struct s){1};") == {
        "struct s *p = g(); int v[] = {1}; if (0) { *p = (struct s){1}; }"}


def test_what_only_looks_like_an_operator_stays():
    assert changed('#if A > 1\n/* a < b */ return g("a == b", \'<\', p->q << 1);\n#endif') == set()


def test_asserts_logs_and_frees_stay():
    helper = "static void log_it(int a)\n{\n    if (a > 1) { g(); }\n}\n"
    assert changed("assert(a > 0); if (a > 1) { log_event(a == 2); } log_it(a < 3); free(p);",
                   helper) == set()


def test_a_seed_gives_one_order():
    found = changes.find("trust.c", (TOP / "src/api/trust.c").read_text())
    assert len({change.name for change in found}) == len(found) > 100
    assert changes.shuffled(found, 1) == changes.shuffled(reversed(found), 1)
    assert changes.shuffled(found, 1)[:10] != changes.shuffled(found, 2)[:10]
