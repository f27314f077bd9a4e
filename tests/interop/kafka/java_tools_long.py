"""Kafka's own command-line tools, and the errors that Java's clients show for missing features.

It needs Java 17 and Maven.
"""

import json
import re
import subprocess

import pytest
from kafka_jvm import KAFKA, java_command

TOPICS, CONFIGS, OFFSETS = "TopicCommand", "ConfigCommand", "GetOffsetShell"
GROUPS, CONSUMER = "consumer.group.ConsumerGroupCommand", "consumer.ConsoleConsumer"


@pytest.fixture(scope="module")
def run(cluster, tmp_path_factory):
    """run(main, arguments, text) returns the exit code and the output, with single spaces."""
    command = java_command("Tools", KAFKA, tmp_path_factory.mktemp("classes"))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          bufsize=1) as jvm:

        def run_main(main, arguments="", text=""):
            main = main if "$" in main else f"org.apache.kafka.tools.{main}"
            print(json.dumps([main, text, "--bootstrap-server", cluster.bootstrap_servers(),
                              *arguments.split()]), file=jvm.stdin)
            code, output = json.loads(jvm.stdout.readline())
            return code, re.sub(r"[ \t]+", " ", output)

        yield run_main
        jvm.kill()


@pytest.fixture
def tool(run):
    """Like `run`, for a tool that must succeed without a warning. It returns the output."""

    def run_tool(*arguments):
        code, output = run(*arguments)
        assert code == 0 and not re.search("WARN|ERROR|Error|Exception", output), output
        return output

    return run_tool


def test_a_topic_is_created_altered_described_and_deleted(run, tool, name):
    topic = f"--topic {name}"
    tool(TOPICS, f"--create {topic} --partitions 2 --replication-factor 3 --config retention.ms=9")
    assert "already exists" in run(TOPICS, f"--create {topic}")[1]
    tool(TOPICS, f"--alter {topic} --partitions 3")
    assert "PartitionCount: 3 ReplicationFactor: 3 Configs: retention.ms=9\n" in tool(
        TOPICS, f"--describe {topic}")
    tool(CONFIGS, f"--alter {topic} --add-config cleanup.policy=[compact,delete] "
                  "--delete-config retention.ms")
    assert re.findall(r"(\S+) sensitive", tool(CONFIGS, f"--describe {topic}")) == [
        "cleanup.policy=compact,delete"]
    assert " node.id=2 " in tool(CONFIGS, "--describe --broker 2 --all")
    assert name in tool(TOPICS, "--list")
    tool(TOPICS, f"--delete {topic}")
    assert name not in tool(TOPICS, "--list")


def test_topics_are_described_in_pages_with_their_assignments(tool, name):
    for suffix in "ab":
        tool(TOPICS, f"--create --topic {name}{suffix} --replica-assignment 1:3,2:1,3:2")
    for size in (1, 2, 3, 6):
        described = tool(TOPICS, f"--describe --topic {name}. "
                                 f"--partition-size-limit-per-response {size}")
        assert re.findall(r"Replicas: (\S+)", described) == ["1,3", "2,1", "3,2"] * 2


def test_the_tools_for_replicas_and_acls_get_clear_answers(run, tool, topic, tmp_path):
    reassign, file = "reassign.ReassignPartitionsCommand", tmp_path / "plan.json"
    assert "No partition reassignments" in tool(reassign, "--list")
    for broker, answer in ((1, "Successfully started"), (2, "places replicas itself")):
        file.write_text(json.dumps(
            {"partitions": [{"topic": topic, "partition": 0, "replicas": [broker]}]}))
        assert answer in run(reassign, f"--execute --reassignment-json-file {file}")[1]
    assert "already elected" in tool("LeaderElectionCommand",
                                     f"--election-type preferred --topic {topic} --partition 0")
    assert "set_permissions" in run("AclCommand",
                                    f"--add --allow-principal User:a --topic {topic}")[1]


def test_records_are_written_measured_and_deleted(tool, topic, tmp_path):
    tool("ConsoleProducer", f"--topic {topic}", "a\nb\nc\n")
    assert tool(OFFSETS, f"--topic {topic} --time latest") == f"{topic}:0:3\n"
    report = json.loads(tool("LogDirsCommand", f"--describe --topic-list {topic}").splitlines()[-1])
    assert [partition["size"] > 0 for broker in report["brokers"]
            for partition in broker["logDirs"][0]["partitions"]] == [True] * 3
    file = tmp_path / "offsets.json"
    file.write_text(json.dumps({"partitions": [{"topic": topic, "partition": 0, "offset": 2}]}))
    assert "low_watermark: 2" in tool("DeleteRecordsCommand", f"--offset-json-file {file}")
    assert tool(OFFSETS, f"--topic {topic} --time earliest") == f"{topic}:0:2\n"


def test_a_group_is_described_reset_and_deleted(tool, topic, name):
    group = f"--group {name}"
    tool("ConsoleProducer", f"--topic {topic}", "a\nb\nc\n")
    assert "\na\nb\nProcessed" in "\n" + tool(
        CONSUMER, f"--topic {topic} {group} --from-beginning --max-messages 2")
    assert f"{name} {topic} 0 2 3 1 " in tool(GROUPS, f"--describe {group}")
    tool(GROUPS, f"--reset-offsets {group} --topic {topic} --shift-by -1 --execute")
    assert "\nb\nc\nProcessed" in "\n" + tool(CONSUMER, f"--topic {topic} {group} --max-messages 2")
    assert f"{name} Empty" in tool(GROUPS, "--list --state")
    tool(GROUPS, f"--delete {group}")
    assert name not in tool(GROUPS, "--list")


@pytest.mark.parametrize(("mechanism", "module", "password", "error"), [
    ("PLAIN", "plain.PlainLoginModule", "guest", None),
    ("PLAIN", "plain.PlainLoginModule", "wrong", "the credentials were refused"),
    ("SCRAM-SHA-256", "scram.ScramLoginModule", "guest", None),
    ("SCRAM-SHA-512", "scram.ScramLoginModule", "guest", None),
    ("SCRAM-SHA-512", "scram.ScramLoginModule", "wrong", "the credentials were refused")])
def test_only_the_right_password_logs_in(run, tmp_path, mechanism, module, password, error):
    file = tmp_path / "client.properties"
    file.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
                    f"sasl.jaas.config=org.apache.kafka.common.security.{module} required "
                    f'username="guest" password="{password}";\n')
    code, output = run(TOPICS, f"--list --command-config {file}")
    assert (code == 1 and error in output) if error else code == 0, output


def test_a_transactional_producer_is_told_what_is_missing(run):
    code, output = run("Tools$Transaction")
    assert code == 1 and "transactions are not supported" in output, output


def test_a_consumer_of_the_new_protocol_is_told_to_use_the_classic_one(run, topic):
    _, output = run(CONSUMER, f"--topic {topic} --command-property group.protocol=consumer")
    assert "Set group.protocol=classic" in output, output
