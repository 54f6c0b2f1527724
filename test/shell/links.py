"""Each relative link of the documents leads to a file and a heading, and each page in doc/ is in
README's table and in the release archive. The Debian package has those for users."""
import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[2]
README = TOP / "README.md"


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


def test_the_readme_links_each_page():
    assert doc_pages() - set(links(README)) == set()


def test_the_release_archive_has_each_page():
    assert doc_pages() - set((TOP / "doc/local.mk").read_text().split()) == set()


def test_the_package_has_the_pages_for_users():
    packaged = {file for pattern in (TOP / "contrib/debian/lbstate.docs").read_text().split()
                for file in TOP.glob(pattern)}
    for_users = {file for file in (TOP / "doc").iterdir() if file.suffix in (".md", ".png")}
    assert for_users - packaged == set()
