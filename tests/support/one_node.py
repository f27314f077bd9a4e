"""One warren-server as a service manager starts it, with limits of the test's own."""

import os
import pathlib
import resource
import shutil
import signal
import subprocess
import tempfile

import timing
from idle_clients import IdleClient
from management import request_json
from warren_cluster import BUILD, wait_until


class Node:
    """`base_port`: AMQP; the HTTP API and the cluster port are the next two."""

    def __init__(self, base_port, server=None, settings=(), environment=(), files=None, before=(),
                 **process):
        self.port = base_port
        self.data = pathlib.Path(tempfile.mkdtemp(prefix="warren-node-"))
        self.socket = str(self.data / "amqp")
        self.log = self.data / "log"
        values = {"node.name": "warren@127.0.0.1", "data_dir": self.data / "data",
                  "listeners.tcp.default": f"127.0.0.1:{base_port}",
                  "listeners.unix.default": self.socket, "management.tcp.port": base_port + 1,
                  "cluster.listener": f"127.0.0.1:{base_port + 2}", "log.file": self.log,
                  **dict(settings)}
        command = [*before, str(server or BUILD / "broker" / "warren-server")]
        for key, value in values.items():
            command += ["--set", f"{key}={value}"]

        def set_limit():
            resource.setrlimit(resource.RLIMIT_NOFILE, files)

        process.setdefault("stderr", subprocess.DEVNULL)
        self.process = subprocess.Popen(command, env={**os.environ, **dict(environment)},
                                        preexec_fn=set_limit if files else None, **process)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.data, ignore_errors=True)

    def lives(self):
        return self.process.poll() is None

    def serves(self, **login):
        """Lets somebody in, now."""
        try:
            IdleClient(("127.0.0.1", self.port), **login).close()
            return True
        except Exception:  # noqa: BLE001 - whatever is wrong, it does not serve
            return False

    def wait(self, timeout=timing.HANG_S, **login):
        wait_until(lambda: self.serves(**login) or not self.lives(), timeout, what="the node")
        assert self.lives(), f"the node ended ({self.process.returncode}): {self.last_words()}"
        return self

    def last_words(self):
        return self.log.read_text(errors="replace")[-2000:] if self.log.exists() else "no log"

    def http(self, path, timeout=timing.HANG_S):
        return request_json(f"http://127.0.0.1:{self.port + 1}{path}", timeout=timeout)

    def resident(self):
        """In bytes."""
        pages = int(pathlib.Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
        return pages * resource.getpagesize()

    def allocated(self):
        """The resident bytes without the program's files, which are paged in on first use."""
        _, pages, of_files, *_ = pathlib.Path(f"/proc/{self.process.pid}/statm").read_text().split()
        return (int(pages) - int(of_files)) * resource.getpagesize()
