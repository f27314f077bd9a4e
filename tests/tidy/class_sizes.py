"""Counts the public functions, fields and source files of classes, from their text as clang-format
lays it out. tidy.py compares the counts with LIMIT and the exceptions in class_sizes.txt."""

import re
from collections.abc import Iterator
from typing import NamedTuple


class Size(NamedTuple):
    functions: int
    fields: int
    sources: int


LIMIT = Size(functions=40, fields=20, sources=1)


def excess(size: Size, limit: Size) -> list[str]:
    """Describes each count that is above its limit."""
    return [f"{count} {name} (the limit is {most})"
            for name, count, most in zip(Size._fields, size, limit, strict=True) if count > most]


def without(pattern: str, text: str, mark: str = "") -> str:
    """Takes out nested brackets, from the innermost on."""
    count = 1
    while count:
        text, count = re.subn(pattern, mark, text)
    return text


def members(body: str) -> tuple[int, int]:
    """The public functions and the fields of a class's body."""
    body = without(r"\([^()]*\)", body, "@")
    body = without(r"<[^<>;]*>", without(r"\{[^{}]*\}", body, ";"))
    functions, fields, public = 0, 0, False
    for part in re.split(r"\b(public|protected|private):|;", body):
        statement = (part or "").strip()
        if statement in ("public", "protected", "private"):
            public = statement == "public"
        elif re.match(r"(using|friend|struct|class|enum)\b", statement) or "= delete" in statement:
            continue
        elif "operator" in statement or "@" in statement.partition("=")[0]:
            functions += public
        else:
            fields += len(re.findall(r"\w_\s*(?:=[^,]*)?(?:,|$)", statement))
    return functions, fields


def sizes(header: str, sources: list[str]) -> Iterator[tuple[str, Size]]:
    """Of each class of a header; `sources` are those of its folder. All without comments."""
    for found in re.finditer(r"^class ([\w:]*\w)[^;{]*\{\n(.*?)^\};", header, re.M | re.S):
        defined = re.compile(rf"^(\S.*[ &*])?{found[1]}::~?\w+\(", re.M)
        candidates = [source for source in sources if f"{found[1]}::" in source]
        yield found[1], Size(*members(found[2]), sum(bool(defined.search(s)) for s in candidates))
