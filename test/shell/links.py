"""Each relative link of the documents leads to a file and a heading, and so does each mention of a
page in a message or a comment. Each page is in the manual's index, and is installed. No page for
operators links one for developers."""
import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[2]
README = TOP / "README.md"
INDEX = TOP / "doc/README.md"
MENTION = re.compile(r'(?:\\"([^"]+)\\" in )?(doc/(?!lbstate[/-])[\w/-]+\.md)')


def prose(page):
    return re.sub(r"(?ms)^```.*?^```$", "", page.read_text())


def anchors(page):
    """Returns the anchors that GitHub gives to the headings."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"(?m)^#+ (.*)", prose(page))}


def links(page):
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
            if "://" not in link]


def doc_pages():
    return {str(page.relative_to(TOP)) for page in (TOP / "doc").rglob("*.md")}


def faults(page):
    for link in links(page):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists():
            yield f"{link} leads to no file"
        elif anchor and anchor not in anchors(target):
            yield f"{link} leads to no heading"
    for path in re.findall(r"(?<![\w/])doc/[\w/-]+\.md", prose(page)):
        if not (TOP / path).exists():
            yield f"{path} doesn't exist"


def test_links_lead_somewhere():
    pages = [README, *(page for folder in ("bench", "contrib", "doc", "src", "test")
                       for page in (TOP / folder).rglob("*.md")
                       if "node_modules" not in page.parts)]
    found = [f"{page.relative_to(TOP)}: {fault}" for page in pages for fault in faults(page)]
    assert not found, "\n".join(found)


def test_messages_and_comments_name_pages_that_exist():
    found = []
    for file in (file for folder in ("contrib", "doc/man", "include", "src")
                 for file in (TOP / folder).rglob("*")
                 if file.is_file() and file.suffix != ".pyc" and "released" not in file.parts):
        # This joins the pieces of a string in C.
        text = re.sub(r'"[\s\\]*\n\s*"', "", file.read_text(errors="replace"))
        for heading, path in MENTION.findall(text):
            if not (TOP / path).exists():
                found.append(f"{file}: {path} doesn't exist")
            elif heading and f"# {heading}\n" not in (TOP / path).read_text():
                found.append(f"{file}: {path} has no heading {heading}")
    assert not found, "\n".join(found)


def test_the_index_links_each_page():
    assert doc_pages() - {f"doc/{link}" for link in links(INDEX)} == {"doc/README.md"}


def test_each_page_is_installed():
    assert doc_pages() - set((TOP / "doc/local.mk").read_text().split()) == set()


def test_the_operators_pages_need_no_page_for_developers():
    """A procedure or a limit belongs on its subject's page."""
    pages = [TOP / "doc/SECURITY.md", *TOP.glob("doc/man/*"), *TOP.glob("contrib/*/README.md"),
             *(page for folder in ("explanation", "getting-started", "how-to", "reference")
               for page in (TOP / "doc" / folder).glob("*.md"))]
    pages.remove(TOP / "doc/man/generate-database.1")  # Its readers are developers.
    assert [page for page in pages if re.search(r"development/[\w-]+\.md", page.read_text())] == []
