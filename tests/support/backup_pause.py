"""Holds the pause that a running backup holds, so that a test decides how long others wait."""

import contextlib
import threading
from collections.abc import Iterator

from management import Management

PATH = "warren/backup/pause/1"
RENEWAL_S = 2


@contextlib.contextmanager
def backup_pause(api: Management) -> Iterator[None]:
    def renew() -> None:
        while not ended.wait(RENEWAL_S):
            api.do("PUT", PATH)

    api.do("POST", PATH)
    ended = threading.Event()
    renewer = threading.Thread(target=renew)
    renewer.start()
    try:
        yield
    finally:
        ended.set()
        renewer.join()
        api.do("DELETE", PATH)
