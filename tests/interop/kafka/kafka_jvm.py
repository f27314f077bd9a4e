"""Compiles the Java programs in applications/. It needs Java 17 and Maven."""

import pathlib
import subprocess

from apache_kafka import VERSION, class_path

SOURCES = pathlib.Path(__file__).parent / "applications"
LOGGER = "org.slf4j:slf4j-simple:1.7.36"
CLIENT = (f"org.apache.kafka:kafka-clients:{VERSION}", LOGGER)
KAFKA = (*(f"org.apache.kafka:{name}:{VERSION}"
           for name in ("kafka-tools", "kafka-streams", "connect-runtime")), LOGGER)
SPRING = ("org.springframework.kafka:spring-kafka:4.0.0", LOGGER)
# Short runs cost much less CPU with these.
OPTIONS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto")


def java_command(main: str, artifacts: tuple[str, ...], folder: pathlib.Path) -> list[str]:
    """A class without a package is first compiled into `folder`. Only warnings and errors are
    logged."""
    jars = class_path(*artifacts)
    if "." not in main:
        subprocess.run(["javac", *(f"-J{option}" for option in OPTIONS), "-proc:none", "-cp", jars,
                        "-d", str(folder), str(SOURCES / f"{main}.java")], check=True)
    return ["java", *OPTIONS, "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp",
            f"{folder}:{jars}", main]
