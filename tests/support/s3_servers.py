"""Real S3 servers on loopback, each with one bucket that two access keys may use.

    with Garage(folder) as server, S3Proxy(server.address) as proxy:
        settings = [f"s3.endpoint = {proxy.endpoint}", f"s3.region = {REGION}", ...]

The tests read and write objects with the curl program.
"""

import dataclasses
import json
import pathlib
import secrets
import shutil
import subprocess
import urllib.parse
from typing import Self
from xml.etree import ElementTree

import conda_forge
import timing
from port_blocks import release_ports, reserve_ports
from warren_cluster import wait_until

HOST, REGION, BUCKET = "127.0.0.1", "test-region-1", "warren"


@dataclasses.dataclass(frozen=True)
class AccessKey:
    """It has the form that Garage requires."""

    id: str = dataclasses.field(default_factory=lambda: "GK" + secrets.token_hex(12))
    secret: str = dataclasses.field(default_factory=lambda: secrets.token_hex(32))

    def settings(self) -> list[str]:
        return [f"s3.access_key_id = {self.id}", f"s3.secret_access_key = {self.secret}"]

    def write(self, file: pathlib.Path) -> None:
        """Replaces a credentials file."""
        new = file.with_suffix(".new")
        new.touch(0o600)
        new.write_text(f"[default]\naws_access_key_id = {self.id}\n"
                       f"aws_secret_access_key = {self.secret}\n")
        new.replace(file)


class S3Server:
    """Raises packages.Unavailable if its program cannot be installed."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.log = folder, folder / "server.log"
        self.keys = AccessKey(), AccessKey()

    def command(self) -> list[object]:
        """Writes the configuration."""
        raise NotImplementedError

    def create_bucket(self) -> None:
        raise NotImplementedError

    def __enter__(self) -> Self:
        self.folder.mkdir(parents=True, exist_ok=True)
        self.port = reserve_ports()
        self.address, self.endpoint = (HOST, self.port), f"http://{HOST}:{self.port}"
        with self.log.open("w") as log:
            # With no other variables, it finds no configuration, proxy or crash reporter.
            self.process = subprocess.Popen(list(map(str, self.command())), cwd=self.folder,
                                            env={"HOME": self.folder}, stdout=log, stderr=log)
        try:
            self.create_bucket()
            self.wait_for(lambda: self.curl("/ready", "--request", "PUT", "--data", "1"))
        except BaseException:
            print(self.log.read_text(errors="replace")[-4000:])
            self.__exit__()
            raise
        return self

    def end(self) -> None:
        self.process.kill()
        self.process.wait()

    def __exit__(self, *_: object) -> None:
        self.end()
        release_ports(self.port)
        shutil.rmtree(self.folder)

    def wait_for(self, request) -> None:
        def succeeds() -> bool:
            assert self.process.poll() is None, "the S3 server has ended"
            return request().returncode == 0

        wait_until(succeeds, interval=0.2, what=f"{type(self).__name__} to start")

    def curl(self, path: str, *options: object) -> subprocess.CompletedProcess[bytes]:
        """Debian 12's curl signs a query only if it is sorted and encoded."""
        return subprocess.run(
            ["curl", "--disable", "--silent", "--show-error", "--fail-with-body", "--fail-early",
             "--noproxy", "*", "--max-time", str(timing.HANG_S),
             "--aws-sigv4", f"aws:amz:{REGION}:s3",
             "--user", f"{self.keys[0].id}:{self.keys[0].secret}",
             "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
             "--header", "Content-Type: application/octet-stream", *map(str, options),
             f"{self.endpoint}/{BUCKET}{path}"], capture_output=True, check=False)

    def request(self, path: str, *options: object) -> bytes:
        done = self.curl(path, *options)
        assert done.returncode == 0, (path, done.stderr, done.stdout[-1000:])
        return done.stdout

    def put(self, name: str, text: str) -> None:
        """A range in the name, such as [1-100], stands for many objects."""
        self.request(f"/{name}", "--request", "PUT", "--data-raw", text)

    def get(self, name: str) -> bytes:
        return self.request(f"/{name}")

    def remove(self, name: str) -> None:
        self.request(f"/{name}", "--request", "DELETE")

    def sizes(self, prefix: str) -> dict[str, int]:
        """Of all objects whose names begin with the prefix."""
        found: dict[str, int] = {}
        query = {"list-type": "2", "prefix": prefix}
        while True:
            page = ElementTree.fromstring(
                self.request("?" + urllib.parse.urlencode(sorted(query.items()))))
            found |= {one.findtext("{*}Key", ""): int(one.findtext("{*}Size", ""))
                      for one in page.iterfind("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken", "")


class SeaweedFS(S3Server):
    def command(self) -> list[object]:
        (self.folder / "s3.json").write_text(json.dumps({"identities": [
            {"name": key.id, "credentials": [{"accessKey": key.id, "secretKey": key.secret}],
             "actions": ["Admin", "Read", "Write", "List"]} for key in self.keys]}))
        # Each part also listens for gRPC, 10,000 above its port.
        return [conda_forge.seaweedfs(), f"-logdir={self.folder}", "server", "-dir=.",
                f"-ip={HOST}", f"-ip.bind={HOST}", "-master.telemetry=false", "-master.peers=none",
                f"-master.port={self.port + 1}", "-master.volumeSizeLimitMB=1024",
                f"-volume.port={self.port + 2}", "-volume.max=100", "-volume.minFreeSpace=1GiB",
                "-filer", f"-filer.port={self.port + 3}", "-filer.localSocket=filer.socket",
                "-s3", f"-s3.port={self.port}", "-s3.localSocket=s3.socket", "-s3.config=s3.json",
                "-s3.port.iceberg=0", "-s3.iam=false"]

    def create_bucket(self) -> None:
        self.wait_for(lambda: self.curl("", "--request", "PUT"))

    def end(self) -> None:
        """No option moves these sockets."""
        super().end()
        for step, part in enumerate(("s3", "master", "volume", "filer")):
            socket = f"/tmp/seaweedfs-{part}-grpc-{self.port + 10000 + step}.sock"
            pathlib.Path(socket).unlink(missing_ok=True)


class Garage(S3Server):
    def command(self) -> list[object]:
        """It sends traces only if the configuration names a sink."""
        (self.folder / "garage.toml").write_text(f"""
            metadata_dir = "{self.folder}/meta"
            data_dir = "{self.folder}/data"
            replication_factor = 1
            compression_level = "none"
            rpc_bind_addr = "{HOST}:{self.port + 1}"
            rpc_public_addr = "{HOST}:{self.port + 1}"
            rpc_secret = "{secrets.token_hex(32)}"
            [s3_api]
            s3_region = "{REGION}"
            api_bind_addr = "{HOST}:{self.port}"
        """)
        return [conda_forge.garage(), "--config", "garage.toml", "server"]

    def admin(self, *arguments: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([conda_forge.garage(), "--config", "garage.toml", *arguments],
                              cwd=self.folder, env={}, capture_output=True, text=True,
                              timeout=timing.HANG_S, check=False)
        assert not check or done.returncode == 0, done
        return done

    def create_bucket(self) -> None:
        self.wait_for(lambda: self.admin("status", check=False))
        node = self.admin("node", "id", "--quiet").stdout.partition("@")[0]
        self.admin("layout", "assign", "--zone", "here", "--capacity", "100G", node)
        self.admin("layout", "apply", "--version", "1")
        self.admin("bucket", "create", BUCKET)
        for key in self.keys:
            self.admin("key", "import", "--yes", key.id, key.secret)
            self.admin("bucket", "allow", "--read", "--write", BUCKET, "--key", key.id)


SERVERS = {"seaweedfs": SeaweedFS, "garage": Garage}
