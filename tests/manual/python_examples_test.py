"""The Python programs and the commands of docs/start and docs/develop print what the pages show.

The program of develop/clients.md needs a node to be killed: other_languages_test.py runs it.
"""

import contextlib
import re
import shlex

import pytest
from page_programs import BLOCK, ROOT, Command, Running, sections_of
from warren_cluster import BUILD, QUICKSTART, Cluster

ONE_NODE_PAGES = ["start/tutorials.md", "develop/queues.md", "develop/streams.md",
                  "develop/dead-letters.md", "develop/delayed-messages.md",
                  "develop/deduplication.md", "develop/filters.md", "develop/prepared-publishes.md",
                  "develop/amqp10.md", "develop/order-by-key.md", "operate/messages.md",
                  "operate/pause.md", "production/storage-limits.md"]
PAGES = [*ONE_NODE_PAGES, "start/getting-started.md", "develop/clients.md"]


@pytest.fixture(scope="module")
def node():
    with Cluster(nodes=1) as cluster:
        yield cluster


@pytest.fixture
def stopped_cluster():
    cluster = Cluster(nodes=3)
    yield cluster
    cluster.destroy()


def run_section(section, directory, cluster):
    """A command whose output begins with "Waiting" is a consumer: it runs until the section ends,
    and its output is what it has printed by then."""
    section.save_programs(directory)
    with contextlib.ExitStack() as terminals:
        consumers = []
        for command in section.commands():
            running = terminals.enter_context(Running(command.line, directory, cluster))
            if command.output and command.output[0].startswith("Waiting"):
                running.wait_for(lambda printed: "\n" in printed, "its first line")
                consumers.append((running, command))
                continue
            code = running.process.wait(60)
            printed = running.printed()
            assert code == 0 and command.matches(printed), f"$ {command.line}\n{printed}"
        for running, command in consumers:
            running.wait_for(command.matches, f"the output {command.output}")


def run_page(page, directory, cluster):
    for heading, section in sections_of(page, cluster).items():
        if heading != "Prerequisites":  # Those commands install software.
            run_section(section, directory, cluster)


@pytest.mark.parametrize("page", ONE_NODE_PAGES)
def test_the_examples_print_what_the_page_shows(page, node, tmp_path):
    run_page(page, tmp_path, node)


def test_getting_started_receives_its_message_after_a_node_is_killed(stopped_cluster, tmp_path):
    options = ["--data", stopped_cluster.data, "--base-port", stopped_cluster.base_port,
               "--build-dir", BUILD]
    quickstart = tmp_path / "deploy" / "quickstart"
    quickstart.parent.mkdir()
    quickstart.write_text(f'#!/bin/sh\nunset WARREN_NODE\nexec {shlex.quote(str(QUICKSTART))} "$@" '
                          f'{shlex.join(map(str, options))}\n')
    quickstart.chmod(0o755)
    run_page("start/getting-started.md", tmp_path, stopped_cluster)


@pytest.mark.parametrize("page", PAGES)
def test_every_python_block_is_run_by_a_command(page):
    text = (ROOT / "docs" / page).read_text()
    first_lines = [source.split("\n")[0] for language, source in BLOCK.findall(text)
                   if language == "python"]
    names = set(re.findall(r"^\$ python3 (\w+\.py)", text, re.MULTILINE))
    assert first_lines and sorted(first_lines) == sorted(f"# {name}" for name in names)


@pytest.mark.parametrize(("shown", "printed", "matches"), [
    (["a", "...", "d"], "a\nb\nc\nd\n", True),
    (["pid ... killed"], "pid 12 killed\n", True),
    (["a"], "a\nb\n", False),
    (["a", "b"], "b\na\n", False),
    (["video..."], "video-1\n", False),
    ([], "error\n", False),
])
def test_only_an_ellipsis_matches_other_output(shown, printed, matches):
    assert bool(Command("", shown).matches(printed)) == matches
