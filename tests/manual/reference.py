"""Generates the reference pages for the tools and the settings from the programs' own help."""

import itertools
import re
import subprocess
from collections.abc import Callable
from pathlib import Path

WARRENCTL_TOP = """# warrenctl commands

This page lists every command of `warrenctl`. It is generated from `warrenctl help --all` and
`warrenctl help COMMAND`. [Use the command line](../operate/command-line.md) explains how to connect
to a node, the output formats, the exit codes and the differences from RabbitMQ's tools.

    warrenctl [OPTIONS] COMMAND [ARGUMENT...]
"""
SETTINGS_TOP = """# Settings

This page lists every setting of `warren-server`. It is generated from
`warren-server --help-config`. [Configuration](../production/configuration.md) explains where and
how to write settings. [RabbitMQ's settings](rabbitmq-settings.md) covers the keys that only
RabbitMQ has.

In a key, `$name` stands for a name that you choose, and `$n` for a number. Sizes and times may have
a unit, such as `64MiB` or `30s`, where the type is bytes or ms.
"""
PERF_TOP = """# warren-perf

`warren-perf` generates load, and measures throughput and latency, against Warren or another broker.
[Performance](performance.md) has its results. The options are generated from `warren-perf --help`.
"""
PERF_PROTOCOLS = """## Other protocols

With AMQP 1.0, `--confirm` limits the unsettled messages, and without it they are sent settled.
`--prefetch` is the link credit, which is renewed only for accepted messages. `--rpc` is not
supported.

MQTT 5 and STOMP 1.2 take the host, login, virtual host and TLS settings from `--uri`. With
`--messages`, a run waits for every message, so use `--time` at QoS 0, where a broker may drop some.

| Option | MQTT | STOMP |
| --- | --- | --- |
| `--queue`, `--queues` | The topics. Consumers of one topic share a subscription. | The queues |
| `--confirm` | Publishes at QoS 1. | Asks for a receipt for each message. |
| `--prefetch` | Receive Maximum. The broker's `mqtt.prefetch` also applies. | `prefetch-count` |
| `--in-flight` | A message that the broker drops counts until the run ends. | Not supported |
| `--auto-ack` | Subscribes at QoS 0. | `ack:auto` instead of `ack:client` |
| `--transient` | Clean instead of persistent sessions | Transient queues and messages |
"""
# Words that Markdown could misread, or that are easier to read as code.
CODE = re.compile(r"(?<![\w`-])(--[a-z][\w-]*|\$\w+|[A-Za-z][\w.]*_[\w.*]*[\w*]"
                  r"|[a-z][a-z-]*(?:\.[a-z]+)+|\w+://[^\s,]+|name@host(?::port)?)")


def output_of(program: Path, *words: str) -> str:
    return subprocess.run([program, *words], check=True, capture_output=True, text=True).stdout


def prose(text: str) -> str:
    return CODE.sub(r"`\1`", text)


def code(text: str) -> str:
    return f"`{text}`" if text else ""


def table(headings: list[str], rows: list[list[str]]) -> str:
    lines = [headings, ["---"] * len(headings), *rows]
    return "".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |\n"
                   for line in lines)


def rows_in(section: str) -> list[tuple[str, str]]:
    """Reads the two-column rows of warrenctl's help. The second column may span several lines."""
    rows = re.findall(r"(?m)^  (\S.*?)(?:  +|\n {32})(\S.*(?:\n {32}.*)*)", section)
    return [(left, " ".join(right.split())) for left, right in rows]


def two_columns(heading: str, section: str) -> str:
    return table([heading, "Description"],
                 [[code(left), prose(right)] for left, right in rows_in(section)])


def command_section(warrenctl: Path, name: str) -> str:
    top, *paragraphs, _ = output_of(warrenctl, "help", name).split("\n\n")
    summary, usage = top.split("\nUsage: ")
    parts = [f"### {name}\n", prose(summary) + "\n", f"    {usage.replace(' [OPTIONS]', '')}\n"]
    for paragraph in paragraphs:
        heading, _, body = paragraph.partition("\n")
        if heading == "Options:":
            parts.append(two_columns("Option", body))
        elif columns := re.fullmatch(r"Columns \(default: (.*)\):", heading):
            defaults = columns[1].split()
            others = [column for column in body.split() if column not in defaults]
            parts += [f"{kind} columns: {', '.join(map(code, names))}.\n"
                      for kind, names in (("Default", defaults), ("Other", others)) if names]
        elif heading != "Example:":
            parts.append(prose(paragraph) + "\n")
        elif body.split() != ["warrenctl", name]:
            parts.append(f"Example:\n\n  {body}\n")
    return "\n".join(parts)


def warrenctl_page(programs: Path) -> str:
    warrenctl = programs / "warrenctl"
    listing = output_of(warrenctl, "help", "--all")
    sections = dict(re.findall(r"(?m)^(\w.*):\n((?:  .*\n)+)", listing))
    options = sections.pop("Options")
    contents = "".join(f"- [{title}](#{title.lower().replace(' ', '-')})\n" for title in sections)
    parts = [WARRENCTL_TOP, contents, "## Options of all commands\n",
             two_columns("Option", options)]
    for title, section in sections.items():
        parts.append(f"## {title}\n")
        if title.startswith("RabbitMQ commands"):
            by_reason = itertools.groupby(rows_in(section), key=lambda row: row[1])
            parts.append(table(["Commands", "Reason"],
                               [[", ".join(code(name) for name, _ in rows), prose(reason)]
                                for reason, rows in by_reason]))
        else:
            parts += [command_section(warrenctl, name) for name, _ in rows_in(section)]
    return "\n".join(parts)


# The first key of each section. The server lists related settings together.
SETTINGS_SECTIONS = {
    "node.name": "Node and AMQP listeners",
    "management.tcp.port": "HTTP API and metrics",
    "cluster.listener": "Cluster network",
    "cluster_formation.peer_discovery_backend": "Cluster formation",
    "cluster.secret": "Cluster membership and replicas",
    "default_user": "Users and definitions",
    "default_users.$name.$key": "Virtual hosts",
    "node_tags.$name": "Tags",
    "heartbeat": "AMQP",
    "message_interceptors.incoming.set_header_timestamp.overwrite": "Interceptors and shovels",
    "mqtt.enabled": "MQTT",
    "stomp.enabled": "STOMP",
    "stream.enabled": "Stream protocol",
    "kafka.enabled": "Kafka",
    "vm_memory_high_watermark.absolute": "Memory and disk",
    "raft.heartbeat_interval_ms": "Timeouts",
    "s3.endpoint": "S3, for the archive",
    "log.console": "Logging",
}


def settings_page(programs: Path) -> str:
    described = output_of(programs / "warren-server", "--help-config")
    settings = re.findall(r"(?m)^(\S+) = (.*)\n    (.*)\n    Value: (.*)\.$", described)
    assert len(settings) * 3 == described.count("\n"), "--help-config has an unexpected form"
    sections: dict[str, list[list[str]]] = {}
    for key, default, description, values in settings:
        if key in SETTINGS_SECTIONS:
            rows = sections[SETTINGS_SECTIONS[key]] = []
        rows.append([code(key), code(default), values.replace("|", ", "), prose(description)])
    return "\n".join([SETTINGS_TOP] + [
        f"## {title}\n\n{table(['Key', 'Default', 'Type', 'Description'], rows)}"
        for title, rows in sections.items()])


def rabbitmq_settings_page(programs: Path) -> str:
    return output_of(programs / "warren-server", "--help-rabbitmq")


def perf_page(programs: Path) -> str:
    _, options, example = output_of(programs / "warren-perf", "--help").split("\n\n")[:3]
    rows = []
    for entry in re.split(r"\n  (?=-)", options)[1:]:
        usage, description = re.split(r"\s{2,}", entry, maxsplit=1)
        names = usage.split()[0].replace("{false}", "").split(",")
        rows.append([", ".join(map(code, names)), prose(description)])
    return "\n".join([PERF_TOP, f"    {example.splitlines()[1].strip()}\n",
                      table(["Option", "Description"], rows), PERF_PROTOCOLS])


# Each function takes the directory of the programs.
PAGES: dict[str, Callable[[Path], str]] = {
    "warrenctl.md": warrenctl_page,
    "warren-perf.md": perf_page,
    "settings.md": settings_page,
    "rabbitmq-settings.md": rabbitmq_settings_page,
}
