"""A proxy with which a test acts between two requests of warrenctl."""

import contextlib
import http.client
import http.server
import threading
from collections.abc import Callable, Iterator


@contextlib.contextmanager
def proxy_to(node: str, admits: Callable[[str], bool]) -> Iterator[str]:
    """Its address. It answers with 503 unless `admits` returns true for the path."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if not admits(self.path):
                self.send_error(503)
                return
            connection = http.client.HTTPConnection(node)
            with contextlib.closing(connection):
                connection.request(self.command, self.path, body, dict(self.headers))
                response = connection.getresponse()
                self.send_response(response.status)
                self.send_header("Content-Type", response.getheader("Content-Type", ""))
                self.end_headers()
                self.wfile.write(response.read())

        def do_POST(self) -> None:
            self.do_GET()

        def do_PUT(self) -> None:
            self.do_GET()

        def do_DELETE(self) -> None:
            self.do_GET()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
