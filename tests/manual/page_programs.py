"""Takes programs and commands out of the pages in docs/start and docs/develop, and runs them.

A program is a code block whose first line is a comment with its file name. In a `console` block, a
line that begins with `$ ` is a command, and the lines below it are its output, in which `...`
matches anything. The ports of deploy/quickstart's default cluster are replaced with the test's own.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from warren_cluster import CTL, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FILE_NAME = re.compile(r"(?:#|//|<!--) (\w+\.\w+)(?: -->)?\n")
ELLIPSIS = re.compile(r"(?<= )\.\.\. *")
DEFAULT_PORT = re.compile(r"\b[12]?567[234]\b")


@dataclasses.dataclass
class Command:
    line: str
    output: list[str]

    def matches(self, printed):
        pattern = "".join(r"(?:.*\n)*" if line == "..." else
                          ".+".join(map(re.escape, ELLIPSIS.split(line))) + r"\n"
                          for line in self.output)
        return re.fullmatch(pattern, printed.removesuffix("\n") + "\n" if printed else "")


@dataclasses.dataclass
class Section:
    """The text from one `##` heading to the next."""
    text: str

    def programs(self):
        """{file name: source}"""
        return {name[1]: source for _, source in BLOCK.findall(self.text)
                if (name := FILE_NAME.match(source))}

    def commands(self):
        commands = []
        for language, block in BLOCK.findall(self.text):
            for line in block.splitlines() if language == "console" else []:
                if line.startswith("$ "):
                    commands.append(Command(line[2:], []))
                else:
                    commands[-1].output.append(line)
        return commands

    def save_programs(self, directory):
        for name, source in self.programs().items():
            (directory / name).write_text(source)


def sections_of(page, cluster):
    """{heading: Section}, with the cluster's ports."""
    text = DEFAULT_PORT.sub(lambda port: str(int(port[0]) - 5672 + cluster.base_port),
                            (ROOT / "docs" / page).read_text())
    parts = re.split(r"^## (.*)\n", text, flags=re.MULTILINE)
    return dict(zip(["", *parts[1::2]], map(Section, parts[::2]), strict=True))


class Running:
    """A command in a terminal of its own. Leaving the `with` block ends it, with its children."""

    def __init__(self, line, directory, cluster):
        self.line = line
        path = f"{pathlib.Path(sys.executable).parent}:{CTL.parent}:{os.environ['PATH']}"
        environment = {**os.environ, "PATH": path, "PYTHONUNBUFFERED": "1",
                       "WARREN_NODE": cluster.http_address(1), "no_proxy": "localhost"}
        descriptor, name = tempfile.mkstemp(dir=directory, suffix=".out")
        self.output = pathlib.Path(name)
        self.process = subprocess.Popen(
            ["bash", "-c", line], cwd=directory, env=environment, stdin=subprocess.DEVNULL,
            stdout=descriptor, stderr=subprocess.STDOUT, start_new_session=True)
        os.close(descriptor)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def printed(self):
        return self.output.read_text()

    def wait_for(self, condition, what, timeout=60):
        """Waits until `condition(printed)` holds, while the command keeps running."""
        try:
            wait_until(lambda: self.process.poll() is not None or condition(self.printed()),
                       timeout, interval=0.02, what=what)
            assert self.process.poll() is None, f"it ended before {what}"
        except AssertionError as error:
            raise AssertionError(f"$ {self.line}\n{self.printed()}\n{error}") from None
