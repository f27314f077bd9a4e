"""The tests that use the system's RabbitMQ pass, or skip with a reason, if it is not 3.10."""

import os
import subprocess
import sys

import pytest
import rabbitmq42
import timing
from packages import Unavailable
from warren_cluster import ROOT

USERS = (
    "interop/differential/differential_test.py",
    "interop/protocol/rabbitmqadmin_test.py",
    "interop/moving_in/configuration_test.py"
    "::test_every_key_of_the_schemas_is_applied_passed_over_or_refused",
    "cluster/failover_test/failover_command_test.py::test_it_needs_only_amqp_from_rabbitmq",
)


@pytest.mark.parametrize("version", ["3.12", "4.2"])
def test_only_the_comparisons_are_skipped(version: str) -> None:
    try:
        home = rabbitmq42.fetch(version)
    except Unavailable as why:
        pytest.skip(str(why))
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", *USERS], cwd=ROOT / "tests",
                          env=os.environ | {"WARREN_TEST_RABBITMQ": str(home)}, text=True,
                          capture_output=True, timeout=10 * timing.HANG_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    skips = [line for line in done.stdout.splitlines() if line.startswith("SKIPPED")]
    assert any("differential_test.py" in line for line in skips), done.stdout
    assert all(line.endswith(f"RabbitMQ 3.10, and this system has {version}") for line in skips)
