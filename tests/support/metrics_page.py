"""Reads a page of Prometheus's text format, and fails where Prometheus would drop something."""

import dataclasses
import re
import urllib.request

SAMPLE = re.compile(r"(\w+)(?:\{(.*)\})? (\S+)")
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\[\\"n])*)"(?:,|$)')


@dataclasses.dataclass
class Sample:
    family: str
    name: str
    labels: dict[str, str]
    value: float


class Page:
    def __init__(self, text: str) -> None:
        self.text = text
        self.types: dict[str, str] = {}
        self.samples: list[Sample] = []
        seen, family = set(), ""
        for line in text.split("\n"):
            if line.startswith("# TYPE "):
                family, kind = line.split()[2:]
                assert family not in self.types, f"twice: {line}"
                self.types[family] = kind
            elif line and not line.startswith("#"):
                found = SAMPLE.fullmatch(line)
                assert found and found[1].startswith(family), f"below {family}: {line}"
                assert found.group(1, 2) not in seen, f"twice: {line}"
                seen.add(found.group(1, 2))
                self.samples.append(Sample(family, found[1], labels_of(found[2] or ""),
                                           float(found[3])))

    def find(self, name: str, **labels: str) -> list[Sample]:
        return [sample for sample in self.samples
                if sample.name == name and labels.items() <= sample.labels.items()]

    def sum(self, name: str, **labels: str) -> float:
        return sum(sample.value for sample in self.find(name, **labels))

    def label_names(self, family: str) -> set[str]:
        return {name for sample in self.samples if sample.family == family
                for name in sample.labels}


def labels_of(text: str) -> dict[str, str]:
    assert not LABEL.sub("", text), f"no labels: {text}"
    return {name: re.sub(r"\\(.)", lambda escape: escape[1].replace("n", "\n"), value)
            for name, value in LABEL.findall(text)}


def scrape(port: int, path: str = "/metrics") -> Page:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=30) as reply:
        assert reply.headers["Content-Type"] == "text/plain; version=0.0.4"
        return Page(reply.read().decode())
