"""The table of routes in the manual is the one that the server lists at GET /api/.

WARREN_REWRITE=1 rewrites the table.
"""

import os
import pathlib
import re
import urllib.request

from one_node import Node
from port_blocks import module_ports

ROOT = pathlib.Path(__file__).resolve().parents[2]
PORT = module_ports()
PAGE = ROOT / "docs/reference/http-routes.md"
HEAD = "| Path | Methods |\n| --- | --- |\n"
TABLE = re.compile(re.escape(HEAD) + r"(?:\|.*\n)*")
ROUTE = re.compile(r"<tr><td><code>([^<]+)</code></td><td>([^<]+)</td></tr>")


def table_of_server() -> str:
    with Node(PORT, settings={"prometheus.tcp.port": "none"}) as node:
        node.wait()
        with urllib.request.urlopen(f"http://127.0.0.1:{PORT + 1}/api/", timeout=20) as response:
            html = response.read().decode()
    routes = ROUTE.findall(html)
    assert 0 < len(routes) == html.count("<tr>"), "GET /api/ has changed its format"
    return HEAD + "".join(f"| `{path}` | {', '.join(methods.split())} |\n"
                          for path, methods in routes)


def test_the_manual_lists_the_routes_of_the_server() -> None:
    table = table_of_server()
    if os.environ.get("WARREN_REWRITE") == "1":
        PAGE.write_text(TABLE.sub(lambda _: table, PAGE.read_text("utf-8")), "utf-8")
    found = TABLE.findall(PAGE.read_text("utf-8"))
    assert len(found) == 1, f"{PAGE.name} must have exactly one table of routes"
    assert found[0] == table, "run this test with WARREN_REWRITE=1 to update the table"
