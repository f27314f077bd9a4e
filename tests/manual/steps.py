"""The steps with which a test follows a page of the manual.

A page has a list of steps, in the page's order. Each command of the page has one Run or Skip in it.
A function in the list prepares or checks something that the page describes in words.
"""

import dataclasses
import functools
import re
import textwrap
import time
from collections.abc import Callable

from console_blocks import commands_of, matches
from machines import LIMIT_S, TESTS, despite_stalls

DOCS = TESTS.parent / "docs"
NODE = r"warren@host\d"


@dataclasses.dataclass
class Run:
    host: int
    words: str  # a part of the command, which keeps this table in step with the page
    code: int = 0
    typed: str = ""
    varies: str | None = None  # a pattern for the parts of the output that differ between runs
    shows: str | None = None  # compare only this pattern, for output that is mostly prose
    eventually: bool = False  # repeat the command until it does what the page shows
    progress: str | None = None  # a pattern for lines that may appear any number of times
    watch: Callable | None = None  # called with the machines and each line, while the command runs


@dataclasses.dataclass
class Skip:
    words: str
    reason: str


def fail(*numbers):
    return lambda hosts: [hosts[number].kill() for number in numbers]


def on(number, *commands):
    """Commands that a page asks for in words, such as "repeat this on the other machines"."""
    def run(hosts):
        for command in commands:
            code, output = despite_stalls(
                functools.partial(hosts[number].run, hosts.to_local(command)))
            assert code == 0, f"{command}: {output}"
    return run


def block(page, language, index=0):
    """One of the page's code blocks in that language, by default the first."""
    found = re.findall(rf"```{language}\n(.*?) *```", (DOCS / page).read_text(), re.DOTALL)
    return textwrap.dedent(found[index])


def paired(page, steps):
    """The page's steps, each Run and Skip with its command."""
    commands = iter(commands_of((DOCS / page).read_text()))
    pairs = []
    for step in steps:
        command = None if callable(step) else next(commands, None)
        if not callable(step):
            assert command, f"{page} has no command left for {step}"
            assert step.words in command.text, (
                f"{page}:{command.line}: '{command.text}' is where the steps have {step}")
        pairs.append((step, command))
    left = [f"{page}:{command.line}: {command.text}" for command in commands]
    assert not left, f"neither run nor skipped with a reason: {left}"
    return pairs


def check(hosts, step, command, page):
    deadline = time.monotonic() + (LIMIT_S if step.eventually else 0)
    watch = step.watch and functools.partial(step.watch, hosts)
    while True:
        code, output = despite_stalls(
            lambda: hosts[step.host].run(hosts.to_local(command.text), step.typed, watch),
            step.code)
        output, shown = hosts.to_manual(output), "\n".join(command.output)
        as_shown = (re.search(step.shows, output) and re.search(step.shows, shown) if step.shows
                    else matches(command.output, output, step.varies, step.progress))
        if code == step.code and as_shown:
            return
        assert time.monotonic() < deadline, (
            f"{page}:{command.line}: host{step.host}$ {command.text}\n"
            f"--- expected exit code {step.code}\n{shown}\n--- got exit code {code}\n{output}")
        time.sleep(0.1)
