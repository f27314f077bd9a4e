"""Renders docs/reference/limits.md from limits.md.in and the constants in the sources.

A placeholder of the template is one of:

    {{UNIT KEY}}           the default of a setting, such as {{bytes frame_max}}
    {{UNIT FILE NAME}}     a constant or a member's default; FILE is relative to broker/
    {{UNIT FILE NAME N}}   the Nth value, from 0, of an initializer with several

UNIT is count, bytes, ms or s: the unit of the number in the source. Nothing is compiled, so an
initializer may use only integer literals, * and <<.
"""

import ast
import operator
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
TEMPLATE = pathlib.Path(__file__).with_name("limits.md.in")
PAGE = ROOT / "docs/reference/limits.md"

PLACEHOLDER = re.compile(r"\{\{([^}]*)\}\}")
OPERATORS = {ast.Mult: operator.mul, ast.LShift: operator.lshift}
DAY_MS = 86_400_000
# Each is (size, singular, plural), the largest first.
BYTE_UNITS = ((1 << 30, "GiB", "GiB"), (1 << 20, "MiB", "MiB"), (1 << 10, "KiB", "KiB"),
              (1, "byte", "bytes"))
TIME_UNITS = ((365 * DAY_MS, "year", "years"), (DAY_MS, "day", "days"),
              (3_600_000, "hour", "hours"), (60_000, "minute", "minutes"), (1000, "s", "s"),
              (1, "ms", "ms"))


def evaluate(expression):
    """The value of a C++ expression such as 7 * 86'400'000ull or 4u << 20."""
    def value_of(node):
        if isinstance(node, ast.Constant) and isinstance(node.value, int):
            return node.value
        if isinstance(node, ast.BinOp) and type(node.op) in OPERATORS:
            return OPERATORS[type(node.op)](value_of(node.left), value_of(node.right))
        raise ValueError(f"cannot evaluate '{expression}'")

    literal = re.sub(r"(?<=\d)[ul]+\b", "", expression.replace("'", ""))
    return value_of(ast.parse(literal.strip(), mode="eval").body)


def constant(source, name, position=0):
    """The value with which `name` is initialized. It must be initialized exactly once."""
    code = re.sub(r"//.*", "", source)
    found = re.findall(rf"[\w>,] {name}(?: =\s+([^;,]+)|\{{([^}}]+)\}})", code)
    if len(found) != 1:
        raise ValueError(f"{name} is initialized {len(found)} times")
    return evaluate("".join(found[0]).split(",")[position])


def read(file):
    return (ROOT / "broker" / file).read_text()


def settings_tables():
    config = ROOT / "broker/config"
    return "".join(path.read_text()
                   for path in (*config.glob("tables/*.cpp"), *config.glob("plugins/*/*.cpp")))


def default_of(key):
    member = re.search(rf'\{{"{re.escape(key)}",\s+[\w:]+,\s+&S::(\w+)', settings_tables())
    if not member:
        raise ValueError(f"there is no numeric setting {key}")
    return constant(read("config/settings.h"), member[1])


def in_largest_unit(value, units):
    size, singular, plural = next(unit for unit in units if value % unit[0] == 0)
    return f"{value // size:,} {singular if value == size else plural}"


FORMATS = {
    "count": lambda value: f"{value:,}",
    "bytes": lambda value: in_largest_unit(value, BYTE_UNITS),
    "ms": lambda value: in_largest_unit(value, TIME_UNITS),
    "s": lambda value: in_largest_unit(value * 1000, TIME_UNITS),
}


def expand(placeholder):
    unit, *where = placeholder[1].split()
    try:
        if len(where) == 1:
            return FORMATS[unit](default_of(where[0]))
        return FORMATS[unit](constant(read(where[0]), where[1], *map(int, where[2:])))
    except (OSError, SyntaxError, ValueError) as error:
        raise ValueError(f"{TEMPLATE.name}: {placeholder[0]}: {error}") from error


def render():
    return PLACEHOLDER.sub(expand, TEMPLATE.read_text())
