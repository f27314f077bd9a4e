"""Generates the reference pages for warrenctl and the settings from the programs' own help."""

import itertools
import re
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

WARRENCTL_TOP = """# warrenctl commands

This page is generated from `warrenctl help COMMAND`, which also has examples, and the columns of
each listing. [Use the command line](../operate/command-line.md) explains how to connect to a node,
the output formats and the exit codes.

    warrenctl [OPTIONS] COMMAND [ARGUMENT...]

A command without a usage line takes only the options of all commands. An option that means the same
for several commands of a section is described at the first.
"""
SETTINGS_TOP = """# Settings

This page lists every setting of `warren-server`. It is generated from
`warren-server --help-config`. [Configuration](../production/configuration.md) explains where and
how to write settings. [RabbitMQ's settings](rabbitmq-settings.md) covers the keys that only
RabbitMQ has.

In a key, `$name` stands for a name that you choose, and `$n` for a number. The unit and the allowed
values are in parentheses. Without them, a setting whose description begins with "Whether" is `true`
or `false`. Sizes in bytes and times in ms may have another unit, such as `64MiB` or `30s`.
"""
SHARED_KEYS = """## Keys that Warren also has

These keys are applied, and [Settings](settings.md) describes them. `warren-server --help-rabbitmq`
lists which of the keys on that page come from RabbitMQ.

"""
# Words that Markdown could misread, or that are easier to read as code.
CODE = re.compile(r"(?<![\w`-])(--[a-z][\w-]*|\$\w+|[A-Za-z][\w.]*_[\w.*]*[\w*]"
                  r"|[a-z][a-z-]*(?:\.[a-z]+)+|\w+://[^\s,]+|name@host(?::port)?)")
# A command's help has this form of the common option.
DRY_RUN = ("--dry-run", "Show what the command would do, and change nothing")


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


def option_list(options: list[tuple[str, str]]) -> str:
    return "".join(f"- `{option}`: {prose(description)}\n" for option, description in options)


def short_usage(usage: str, options: list[tuple[str, str]]) -> str:
    """Leaves a long row of options to the list that follows. One that may be repeated stays."""
    if len(options) < 3:
        return usage
    for option, _ in options:
        usage = re.sub(rf"\[{re.escape(option.replace(', ', '|'))}\](?!\.)", "[OPTIONS]", usage)
    before, placeholder, after = usage.partition(" [OPTIONS]")
    return before + placeholder + after.replace(" [OPTIONS]", "")


def command_section(warrenctl: Path, name: str, described: set[tuple[str, str]]) -> str:
    """Describes the options that are not in `described`, and adds them to it."""
    top, *paragraphs, _ = output_of(warrenctl, "help", name).split("\n\n")
    summary, usage = top.replace(" [OPTIONS]", "").split("\nUsage: ")
    parts: list[str] = []
    for paragraph in paragraphs:
        heading, _, body = paragraph.partition("\n")
        if heading == "Options:":
            own = [row for row in rows_in(body) if row not in described]
            described.update(own)
            usage = short_usage(usage, own)
            parts.append(option_list(own))
        elif not heading.startswith(("Columns (default: ", "Example:")):
            parts.append(prose(paragraph) + "\n")
    usage_line = f"    {usage}\n" if usage != f"warrenctl {name}" else ""
    return "\n".join(filter(None, [f"### {name}\n", prose(summary) + "\n", usage_line, *parts]))


def warrenctl_page(programs: Path) -> str:
    warrenctl = programs / "warrenctl"
    listing = output_of(warrenctl, "help", "--all")
    sections = dict(re.findall(r"(?m)^(\w.*):\n((?:  .*\n)+)", listing))
    options = rows_in(sections.pop("Options"))
    parts = [WARRENCTL_TOP, "## Options of all commands\n", option_list(options)]
    for title, section in sections.items():
        parts.append(f"## {title}\n")
        if title.startswith("RabbitMQ commands"):
            names = ", ".join(code(name) for name, _ in rows_in(section))
            parts.append(f"{names}.\n\n`warrenctl help --all` gives the reasons.\n")
        else:
            described = {*options, DRY_RUN}
            parts += [command_section(warrenctl, name, described) for name, _ in rows_in(section)]
    return "\n".join(parts)


# The first key of each section. The server lists related settings together.
SETTINGS_SECTIONS = {
    "node.name": "Node and AMQP listeners",
    "management.tcp.port": "HTTP API and metrics",
    "proxy_protocol": "Proxies and TLS",
    "management.login_session_timeout": "Web UI and HTTP headers",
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
# Protocols, listeners and log outputs repeat some keys under their own prefixes.
PREFIX = re.compile(r"(ssl_options|(?:management|prometheus|web_\w+)\.ssl|mqtt|stomp|stream|kafka"
                    r"|web_\w+|log\.(?:console|file|exchange|syslog))\.(.+)")
SUBJECT = re.compile(r"(?i)\ban? (?:MQTT|STOMP|Stream|Kafka)|MQTT|STOMP|Stream|Kafka"
                     r"|standard error|the log file|amq\.rabbitmq\.log|syslog")


class Setting(NamedTuple):
    key: str
    default: str
    description: str
    values: str

    def row(self) -> list[str]:
        is_evident = {"text": True, "number": True,
                      "true or false": self.description.startswith("Whether"),
                      "port or host:port": ":port" in self.description}.get(self.values)
        values = self.values.removeprefix("number, ").replace("|", ", ")
        default = code(self.default) + ("" if is_evident else f" ({values})")
        return [code(self.key), default.strip(), prose(self.description)]

    def repeats(self, other: Setting) -> bool:
        own, its = PREFIX.fullmatch(self.key), PREFIX.fullmatch(other.key)
        if not own or not its or own[2] != its[2] or own[2] == "enabled":  # it names its plugin
            return False
        has_same_meaning = (self.description.startswith(f"Like {other.key},") or
                            SUBJECT.sub("", self.description) == SUBJECT.sub("", other.description))
        return has_same_meaning and (self.default, self.values) == (other.default, other.values)


def settings_section(title: str, settings: list[Setting], described: list[Setting]) -> str:
    """Adds each setting that gets a row to `described`. One that repeats a row is only named."""
    rows = []
    repeated: dict[str, list[str]] = {}
    for setting in settings:
        original = next(filter(setting.repeats, described), None)
        if original and (prefix := PREFIX.fullmatch(original.key)):
            repeated.setdefault(prefix[1], []).append(code(setting.key))
        else:
            described.append(setting)
            rows.append(setting.row())
    return "\n".join([f"## {title}\n", table(["Key", "Default (values)", "Description"], rows), *(
        f"These keys work like their counterparts in `{prefix}.*`, and have the same defaults: "
        f"{', '.join(keys)}.\n"
        for prefix, keys in repeated.items())])


def settings_page(programs: Path) -> str:
    text = output_of(programs / "warren-server", "--help-config")
    settings = re.findall(r"(?m)^(\S+) = (.*)\n    (.*)\n    Value: (.*)\.$", text)
    assert len(settings) * 3 == text.count("\n"), "--help-config has an unexpected form"
    sections: dict[str, list[Setting]] = {}
    for setting in itertools.starmap(Setting, settings):
        if setting.key in SETTINGS_SECTIONS:
            section = sections[SETTINGS_SECTIONS[setting.key]] = []
        section.append(setting)
    described: list[Setting] = []
    return "\n".join([SETTINGS_TOP, *(settings_section(title, section, described)
                                      for title, section in sections.items())])


# How the long explanations begin that several of RabbitMQ's settings share.
SHARED_EXPLANATIONS = {"Unsupported TLS settings": "Warren does not have this TLS setting",
                       "Unsupported access control": "Warren does not support this part of",
                       "Unsupported peer discovery": "Warren does not support peer discovery"}


def rabbitmq_settings_page(programs: Path) -> str:
    page = output_of(programs / "warren-server", "--help-rabbitmq")
    page = re.sub(r"(?s)## Keys that Warren also has\n.*?(?=## Other keys)", SHARED_KEYS, page)
    page = page.replace("not listed on this page", "on neither of these two pages")
    for title, beginning in SHARED_EXPLANATIONS.items():
        [explanation] = set(re.findall(rf"\| ({beginning}.*) \|", page))
        page = page.replace(explanation, f"see [{title.lower().replace('tls', 'TLS')}]"
                                         f"(#{title.lower().replace(' ', '-')})")
        page += f"\n## {title}\n\n{prose(explanation)}.\n"
    return page


# Each function takes the directory of the programs.
PAGES: dict[str, Callable[[Path], str]] = {
    "warrenctl.md": warrenctl_page,
    "settings.md": settings_page,
    "rabbitmq-settings.md": rabbitmq_settings_page,
}
