"""Containers, volumes and derived images for one test, which are removed after it."""

import pathlib
import subprocess
import time
import uuid

import pika
import pytest
from compose import IMAGE

READY_LINE = "Server startup complete"
GUEST = ("guest", "guest")
NO_PRIVILEGES = ("--cap-drop", "ALL", "--security-opt", "no-new-privileges")


def try_docker(*arguments):
    return subprocess.run(["docker", *arguments], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=300, check=False)


def docker(*arguments):
    done = try_docker(*arguments)
    assert done.returncode == 0, f"docker {' '.join(map(str, arguments))}:\n{done.stdout}"
    return done.stdout.strip()


def variables(**values):
    return [f"--env={name}={value}" for name, value in values.items()]


class Container:
    def __init__(self, name):
        self.name = name

    def logs(self):
        return docker("logs", self.name)

    def exec(self, *command):
        return docker("exec", self.name, *command)

    def shell(self, script):
        return self.exec("sh", "-ec", script)

    def await_line(self, line=READY_LINE, times=1):
        deadline = time.monotonic() + 120
        while self.logs().count(line) < times:
            running = docker("inspect", "--format", "{{.State.Running}}", self.name) == "true"
            assert running and time.monotonic() < deadline, self.logs()
            time.sleep(0.1)
        return self

    def refusal(self):
        assert docker("wait", self.name) != "0"
        return self.logs()

    def connect(self, login=GUEST, vhost="/"):
        port = int(docker("port", self.name, "5672/tcp").rpartition(":")[2])
        return pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", port, vhost, pika.PlainCredentials(*login)))

    def put(self, *login):
        with self.connect(*login) as connection:
            channel = connection.channel()
            channel.queue_declare("kept", durable=True)
            channel.confirm_delivery()
            channel.basic_publish("", "kept", b"kept", pika.BasicProperties(delivery_mode=2))

    def count(self, *login):
        with self.connect(*login) as connection:
            return connection.channel().queue_declare("kept", durable=True).method.message_count

    def assert_refuses(self, login=GUEST):
        with pytest.raises(pika.exceptions.ProbableAuthenticationError):
            self.connect(login)

    def remove(self):
        try_docker("rm", "--force", "--volumes", self.name)


class Workshop:
    def __init__(self, folder: pathlib.Path):
        self.folder = folder
        self.removals = []

    def name_for(self, *removal):
        name = f"warren-{uuid.uuid4().hex[:8]}"
        self.removals.append((*removal, name))
        return name

    def volume(self):
        return self.name_for("volume", "rm", "--force")

    def network(self):
        name = self.name_for("network", "rm")
        docker("network", "create", name)
        return name

    def files(self, contents):
        """Returns a new directory with these files."""
        folder = self.folder / uuid.uuid4().hex[:8]
        folder.mkdir()
        for name, text in contents.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        return folder

    def build(self, steps, contents=None, base=IMAGE):
        image = self.name_for("rmi", "--force")
        folder = self.files({"Dockerfile": f"FROM {base}\n{steps}\n", **(contents or {})})
        docker("build", "--network", "none", "--tag", image, folder)
        return image

    def launch(self, *options, image=IMAGE, command=()):
        name = self.name_for("rm", "--force", "--volumes")
        docker("run", "--pull=never", "--detach", "--name", name, "--publish", "127.0.0.1::5672",
               *options, image, *command)
        return Container(name)

    def start(self, *options, **more):
        return self.launch(*options, **more).await_line()

    def replace_after_publishing(self, *options, login=(), **more):
        """Returns a second container with the same options, which must have the message."""
        first = self.start(*options, **more)
        first.put(*login)
        first.remove()
        second = self.start(*options, **more)
        assert second.count(*login) == 1
        return second

    def clean_up(self):
        for removal in reversed(self.removals):
            try_docker(*removal)


def owners_and_contents(folder):
    """Of the folder and everything in it, except for Warren's subfolder."""
    return {path: (path.lstat().st_uid, path.lstat().st_mode, path.is_file() and path.read_bytes())
            for path in (folder, *folder.rglob("*"))
            if "warren" not in path.relative_to(folder).parts}
