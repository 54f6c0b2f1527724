#!/usr/bin/env -S python3 -B
"""Each relative link of the documents leads to a file and a heading, and each page in doc/ is in
README's table and in the release archive. The Debian package has those for users."""
import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]


def prose(page):
    return re.sub(r"(?ms)^```.*?^```$", "", page.read_text())


def anchors(page):
    """Returns the anchors that GitHub gives to the headings."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"(?m)^#+ (.*)", prose(page))}


def links(page):
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page)))
            if "://" not in link]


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


readme = TOP / "README.md"
pages = [readme, *(page for folder in ("bench", "contrib", "doc", "src", "test")
                   for page in (TOP / folder).rglob("*.md") if "node_modules" not in page.parts)]
found = [f"{page.relative_to(TOP)}: {fault}" for page in pages for fault in faults(page)]
for name in (str(page.relative_to(TOP)) for page in (TOP / "doc").rglob("*.md")):
    if name not in links(readme):
        found.append(f"README.md has no link to {name}")
    if name not in (TOP / "doc/local.mk").read_text().split():
        found.append(f"doc/local.mk lacks {name}")
packaged = [file for pattern in (TOP / "contrib/debian/lbstate.docs").read_text().split()
            for file in TOP.glob(pattern)]
found += [f"contrib/debian/lbstate.docs lacks doc/{file.name}" for file in (TOP / "doc").iterdir()
          if file.suffix in (".md", ".png") and file not in packaged]
print(*found, f"{len(pages)} pages, {len(found)} faults", sep="\n")
sys.exit(1 if found else 0)
