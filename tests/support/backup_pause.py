"""Holds the pause that a running backup holds, so that a test decides how long others wait."""

import contextlib
import threading
import urllib.request
from collections.abc import Iterator

RENEWAL_S = 2


@contextlib.contextmanager
def backup_pause(host: str, http_port: int) -> Iterator[None]:
    def send(method: str) -> None:
        request = urllib.request.Request(
            f"http://{host}:{http_port}/api/warren/backup/pause/1", method=method,
            headers={"Authorization": "Basic Z3Vlc3Q6Z3Vlc3Q="})
        urllib.request.urlopen(request, timeout=60).close()

    def renew() -> None:
        while not ended.wait(RENEWAL_S):
            send("PUT")

    send("POST")
    ended = threading.Event()
    renewer = threading.Thread(target=renew)
    renewer.start()
    try:
        yield
    finally:
        ended.set()
        renewer.join()
        send("DELETE")
