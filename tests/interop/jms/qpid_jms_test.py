"""Qpid JMS and Spring's @JmsListener against three nodes. One JVM runs all checks."""

import pathlib
import re
import subprocess
import threading

import packages
import pytest

FOLDER = pathlib.Path(__file__).resolve().parent
BUILT = FOLDER.parents[2] / "build" / "clients" / "qpid-jms"
RUN_SECONDS = 600


@pytest.fixture(scope="module")
def class_path():
    """The libraries are kept while pom.xml is unchanged."""
    packages.need({"javac": "default-jdk-headless", "mvn": "maven"})
    manifest, fetched = (FOLDER / "pom.xml").read_text(), BUILT / "fetched.xml"
    if not fetched.exists() or fetched.read_text() != manifest:
        BUILT.mkdir(parents=True, exist_ok=True)
        (BUILT / "pom.xml").write_text(manifest)
        subprocess.run("rm -rf lib && mvn -q -B dependency:copy-dependencies -DincludeScope=runtime"
                       " -DoutputDirectory=lib", shell=True, cwd=BUILT, check=True)
        fetched.write_text(manifest)
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-Xlint:all,-classfile", "-Werror",
                    "-proc:none", "-cp", f"{BUILT}/lib/*", "-d", BUILT / "classes",
                    *FOLDER.glob("*.java")], check=True)
    return f"{BUILT}/classes:{BUILT}/lib/*"


def test_all_checks_pass(cluster, class_path):
    with cluster.connect(1) as connection:
        connection.channel().queue_declare("failed-requests", durable=True)
        connection.channel().queue_declare("requests", durable=True, arguments={
            "x-delivery-limit": 2, "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": "failed-requests"})
    nodes = [f"127.0.0.1:{cluster.port(node)}" for node in (1, 2, 3)]
    command = ["java", "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-cp", class_path, "JmsChecks"]
    verdicts = []
    with subprocess.Popen([*command, *nodes], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as java:
        deadline = threading.Timer(RUN_SECONDS, java.kill)
        deadline.start()
        try:
            for line in java.stdout:
                if line.startswith("want "):
                    cluster.quickstart(line.split()[1], 3)
                    print(file=java.stdin, flush=True)
                else:
                    verdicts.append(line.strip())
        finally:
            deadline.cancel()
            java.kill()
    sources = "".join(path.read_text() for path in FOLDER.glob("*.java"))
    checks = re.findall(r'\bcheck\(\s*"([^"]+)"', sources)
    assert sorted(verdicts) == sorted(f"ok {name}" for name in checks)
