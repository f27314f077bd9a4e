"""Renders the findings of the manual's troubleshooting page as HTML, for the overview to link to.

It supports what that section uses: headings, paragraphs, code spans and links. A node does not
serve the rest of the manual, so a link to another page is shown as that page's path.
"""

import html
import pathlib
import posixpath
import re

FOLDER = "docs/monitor"
SOURCE = pathlib.Path(__file__).resolve().parents[2] / FOLDER / "troubleshooting.md"
PAGE = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Troubleshooting - Warren</title>
<link rel="icon" href="icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="app.css">
<main class="stack help-page">
<h1>Troubleshooting</h1>
{entries}
</main>
</html>
"""


def link(match: re.Match[str]) -> str:
    text, target = match.groups()
    if target.startswith("#"):
        return f'<a href="{target}">{text}</a>'
    path = posixpath.normpath(f"{FOLDER}/{target.partition('#')[0]}")
    return f"{text} (<code>{path}</code>)"


def paragraph(markdown: str) -> str:
    text = re.sub(r"`([^`]+)`", r"<code>\1</code>", html.escape(markdown))
    return "<p>" + re.sub(r"\[([^]]+)\]\(([^)]+)\)", link, text) + "</p>"


def entry(markdown: str) -> str:
    kind, *paragraphs = markdown.strip().split("\n\n")
    body = "".join(map(paragraph, paragraphs))
    return f'<section id="{kind}" class="card stack"><h2>{kind}</h2>{body}</section>'


def render() -> str:
    section = SOURCE.read_text(encoding="utf-8").split("\n## Findings\n")[1].split("\n## ")[0]
    return PAGE.format(entries="\n".join(map(entry, section.split("\n### ")[1:])))
