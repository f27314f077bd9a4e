"""warren-tools takes the names of RabbitMQ's tools only while RabbitMQ's package is not there."""

import os
import pathlib
import subprocess

from install_test import packages  # noqa: F401 - a fixture


def make_package(folder: pathlib.Path, file: str, more: str = "") -> str:
    (folder / "DEBIAN").mkdir(parents=True)
    (folder / "usr/sbin").mkdir(parents=True)
    (folder / "usr/sbin" / file).touch()
    (folder / "DEBIAN/control").write_text(
        f"Package: {folder.name}\nVersion: 1\nArchitecture: all\nMaintainer: m\n{more}"
        "Description: d\n")
    subprocess.run(["dpkg-deb", "--build", folder], check=True)
    return f"{folder}.deb"


def test_the_names_follow_rabbitmqs_package(packages: pathlib.Path,  # noqa: F811
                                            tmp_path: pathlib.Path) -> None:
    (tools,) = packages.glob("warren-tools_*.deb")
    needs = subprocess.run(["dpkg-deb", "--field", tools, "Depends"], check=True,
                           capture_output=True, text=True).stdout
    system = make_package(tmp_path / "system", "init", "Provides: " + needs.replace(">=", "="))
    rabbitmq = make_package(tmp_path / "rabbitmq-server", "rabbitmqctl")
    root = tmp_path / "root"
    (root / "var/lib/dpkg").mkdir(parents=True)

    def after(*action: str | pathlib.Path) -> dict[str, str]:
        subprocess.run(["dpkg", f"--root={root}", f"--log={tmp_path}/log", "--force-not-root",
                        "--force-script-chrootless", *action], check=True)
        return {path.name: os.path.basename(path.resolve(strict=True))
                for path in root.glob("usr/sbin/rabbitmq*")}

    theirs = {"rabbitmqctl": "rabbitmqctl"}
    ours = {f"rabbitmq{name}": "warrenctl"
            for name in ("ctl", "-diagnostics", "-plugins", "-queues", "-streams", "-upgrade")}
    assert after("--install", system, rabbitmq, tools) == theirs
    assert after("--remove", "rabbitmq-server") == ours
    assert after("--install", rabbitmq) == theirs
    assert after("--purge", "rabbitmq-server") == ours
    assert after("--remove", "warren-tools") == {}
