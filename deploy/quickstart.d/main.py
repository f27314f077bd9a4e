"""The commands of deploy/quickstart. The packages are already installed when this runs."""

import argparse
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time

import build_progress
from cluster import Cluster, Node, Problem, key_and_value

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
START_SECONDS = 60
STOP_SECONDS = 30

DESCRIPTION = """\
Runs a Warren cluster on this machine.

  deploy/quickstart              install, build, start three nodes and wait until they are ready
  deploy/quickstart stop         stop all nodes and keep their data
  deploy/quickstart restart      stop all nodes, then start them. Use it to change settings
  deploy/quickstart status       show the pid, state, ports and directory of each node
  deploy/quickstart logs [N]     show the end of the log of node N, or of all nodes
  deploy/quickstart kill N       kill node N with SIGKILL, as in a crash
  deploy/quickstart hang N       freeze node N with SIGSTOP
  deploy/quickstart unhang N     continue a frozen node with SIGCONT
  deploy/quickstart resume N     start node N again after kill
  deploy/quickstart failover-test
                                 start the cluster, kill each node in turn under load, and show
                                 what clients lost and how long they waited. It also takes the
                                 options of warrenctl failover_test, such as --drain and --report

Example: deploy/quickstart start --nodes 1 --set 'heartbeat = 30'
"""


def say(text):
    print(text, flush=True)


def data_home(base_port):
    home = os.environ.get("XDG_DATA_HOME") or os.path.join(os.path.expanduser("~"), ".local/share")
    return os.path.join(home, "warren", str(base_port or 5672))


def find_program(build_directory, name):
    for folder in ("broker", "."):
        path = os.path.join(build_directory, folder, name)
        if os.access(path, os.X_OK) and os.path.isfile(path):
            return path
    raise Problem(f"{name} is not in {build_directory}: was the build interrupted? Run "
                  "deploy/quickstart again")


def build() -> str:
    try:
        return str(build_progress.build("release", ["warren-server", "warrenctl"]))
    except (OSError, subprocess.CalledProcessError) as error:
        raise Problem(f"the build failed ({error}); its message is above. If the compiler was "
                      "killed, it ran out of memory: try again with WARREN_BUILD_JOBS=1") from error


def check_running_nodes(cluster: Cluster, nodes: list[Node], options: argparse.Namespace) -> None:
    """A node reads its settings only when it starts."""
    for node in nodes:
        if node.process.pid is None:
            continue
        present = dict(map(key_and_value, node.settings()))
        wanted = ({} if options.reset_settings else present) | dict(map(key_and_value, options.set))
        if keys := sorted({key for key, _ in present.items() ^ wanted.items()}):
            raise Problem(f"node {node.number} is running, so it cannot change {', '.join(keys)}: "
                          f"repeat these options with deploy/quickstart restart"
                          f"{option_text(cluster)}")


def start_nodes(cluster, nodes, server, options, keep_config=False):
    check_running_nodes(cluster, nodes, options)
    begun = time.monotonic()
    children = []
    for node in nodes:
        if node.process.pid is None:
            kept = [] if options.reset_settings else node.kept_settings(options.set)
            if kept:  # only the keys, because a value may be a password
                say(f"node {node.number} keeps these settings until --reset-settings: "
                    + ", ".join(key_and_value(line)[0] for line in kept))
            children.append(node.start(server, kept + options.set, keep_config))
            say(f"node {node.number} started: pid {node.process.pid}, AMQP {node.amqp}, "
                f"HTTP {node.http}, cluster {node.peers}")
        elif node.process.is_hung:
            raise Problem(f"node {node.number} is frozen: run deploy/quickstart unhang "
                          f"{node.number}")
        else:
            say(f"node {node.number} is already running: pid {node.process.pid}")
    cluster.wait_until_serving(nodes, START_SECONDS, say)
    say(f"Serving after {time.monotonic() - begun:.1f} s.")
    return children


def option_text(cluster):
    return "" if cluster.directory == data_home(5672) else f" --data {cluster.directory}"


def port_choice(ports: list[int]) -> str:
    return f"   (any of the ports {', '.join(map(str, ports))})" if len(ports) > 1 else ""


def tls_directions(cluster: Cluster) -> str:
    if not cluster.has_tls:
        return ""
    first = cluster.nodes[0]
    ports = port_choice([node.amqps for node in cluster.nodes])
    return f"""
TLS       amqps://guest:guest@localhost:{first.amqps}/{ports}
          https://localhost:{first.https}/
          Clients must trust {cluster.certificates}/clients/ca.pem"""


def is_enabled(protocol: str, node: Node) -> bool:
    return dict(map(key_and_value, node.settings())).get(f"{protocol}.enabled") == "true"


def stream_directions(cluster: Cluster) -> str:
    first = next((node for node in cluster.nodes if is_enabled("stream", node)), None)
    if first is None:
        return ""
    text = f"\nStreams   rabbitmq-stream://guest:guest@localhost:{first.stream}/%2f"
    if cluster.has_tls:
        text += f"\n          rabbitmq-stream+tls://guest:guest@localhost:{first.stream_tls}/%2f"
    return text


def kafka_directions(cluster: Cluster) -> str:
    nodes = [node for node in cluster.nodes if is_enabled("kafka", node)]
    if not nodes:
        return ""
    text = "\nKafka     " + ",".join(f"localhost:{node.kafka}" for node in nodes)
    if cluster.has_tls:
        servers = ",".join(f"localhost:{node.kafka_tls}" for node in nodes)
        text += f"\n          {servers}   (TLS)"
    return text


def print_directions(cluster, ctl):
    first = cluster.nodes[0]
    ports = port_choice([node.amqp for node in cluster.nodes])
    option = option_text(cluster)
    streams = stream_directions(cluster) + kafka_directions(cluster)
    say(f"""
Connect   amqp://guest:guest@localhost:{first.amqp}/{ports}{streams}
Web UI    http://localhost:{first.http}/   (user guest, password guest){tls_directions(cluster)}
Watch     {os.path.relpath(ctl)} --port {first.http} cluster_status
          {os.path.relpath(ctl)} --port {first.http} list_queues
          deploy/quickstart status{option};  deploy/quickstart logs -f{option}
Stop      deploy/quickstart stop{option}
Data      {cluster.directory}""")


def do_start(options):
    directory = options.build_dir or build()
    server = find_program(directory, "warren-server")
    ctl = find_program(directory, "warrenctl")
    cluster = Cluster.existing_or_new(options.data, options.base_port, options.nodes)
    if options.tls or cluster.has_tls:
        cluster.create_certificates(ctl)
    start_nodes(cluster, cluster.nodes, server, options)
    print_directions(cluster, ctl)


def do_stop(options):
    Cluster.existing(options.data).stop(STOP_SECONDS, say)


def do_restart(options):
    cluster = Cluster.existing(options.data)
    # Refuses another size or port while the nodes still run.
    Cluster.existing_or_new(options.data, options.base_port, options.nodes)
    cluster.stop(STOP_SECONDS, say)
    do_start(options)


def do_status(options):
    cluster = Cluster.existing(options.data)
    rows = [node.describe() for node in cluster.nodes]
    if options.json:
        print(json.dumps(rows, indent=2))
        return
    print(f"{'NODE':<5}{'PID':<9}{'STATE':<10}{'AMQP':<7}{'HTTP':<7}{'CLUSTER':<9}DATA")
    for row in rows:
        print(f"{row['node']:<5}{row['pid'] or '-':<9}{row['state']:<10}{row['amqp_port']:<7}"
              f"{row['http_port']:<7}{row['cluster_port']:<9}{row['data_directory']}")
    for row in rows:
        if row["reason"]:
            print(f"node {row['node']} does not serve clients: {row['reason']}")


def do_logs(options):
    cluster = Cluster.existing(options.data)
    nodes = [cluster.node(options.number)] if options.number else cluster.nodes
    files = [node.log for node in nodes if os.path.exists(node.log)]
    if not files:
        raise Problem(f"no logs yet in {cluster.directory}")
    command = [shutil.which("tail") or "tail", "-n", "30"] + (["-F"] if options.follow else [])
    os.execv(command[0], command + files)


def chosen(options):
    if options.number is None:
        raise Problem(f"a node number is required: deploy/quickstart {options.verb} N")
    return Cluster.existing(options.data).node(options.number)


def not_running(node):
    return Problem(f"node {node.number} is not running: start it with deploy/quickstart resume "
                   f"{node.number}")


def send(options, signal_number, done):
    node = chosen(options)
    pid = node.process.pid
    if not node.process.send(signal_number):
        raise not_running(node)
    say(f"node {node.number} (pid {pid}) {done}")
    return node


def do_kill(options):
    node = chosen(options)
    pid = node.process.pid
    if not node.process.send(signal.SIGKILL, wait=STOP_SECONDS):
        raise not_running(node)
    if node.process.pid is not None:
        raise Problem(f"node {node.number} (pid {pid}) was killed, but still exists after "
                      f"{STOP_SECONDS} s: its disk may be stuck")
    say(f"node {node.number} (pid {pid}) killed")


def do_hang(options):
    send(options, signal.SIGSTOP, "is frozen")


def do_unhang(options):
    send(options, signal.SIGCONT, "continues")


def do_resume(options):
    node = chosen(options)
    directory = options.build_dir or os.path.join(ROOT, "build", "release")
    start_nodes(node.cluster, [node], find_program(directory, "warren-server"), options,
                options.keep_config)


def fault_options(options: argparse.Namespace, directory: str) -> list[str]:
    """Empty if the user has chosen a fault with warrenctl's own options."""
    if any(word.startswith(("--drain", "--fault-command", "--fault_command"))
           for word in options.test_options):
        if options.freeze:
            raise Problem("--freeze cannot be combined with --drain or --fault-command")
        return []

    def command(verb: str, *more: str) -> str:
        place = shlex.join(["--data", options.data, *more])
        return f"{shlex.join([sys.executable, os.path.abspath(__file__), verb])} {{number}} {place}"

    if options.freeze:
        return ["--fault-command", command("hang"), "--heal-command", command("unhang")]
    return ["--fault-command", command("kill"),
            "--heal-command", command("resume", "--keep-config", "--build-dir", directory)]


def do_failover_test(options: argparse.Namespace) -> None:
    # Standard output is for the test's result, which may be JSON.
    result_output = os.dup(1)
    os.dup2(2, 1)
    directory = os.path.abspath(options.build_dir or build())
    ctl = find_program(directory, "warrenctl")
    cluster = Cluster.existing_or_new(options.data, options.base_port, options.nodes)
    if options.tls:
        cluster.create_certificates(ctl)
    check_running_nodes(cluster, cluster.nodes, options)
    if any(node.process.pid is None or node.process.is_hung for node in cluster.nodes):
        start_nodes(cluster, cluster.nodes, find_program(directory, "warren-server"), options,
                    keep_config=not (options.set or options.reset_settings or options.tls))
        say(f"The cluster keeps running after the test: deploy/quickstart stop"
            f"{option_text(cluster)}\n")
    os.dup2(result_output, 1)
    # The URIs give the nodes the same numbers in the test as they have here.
    os.execv(ctl, [ctl, "--node", f"127.0.0.1:{cluster.nodes[0].http}", "failover_test",
                   *(f"amqp://127.0.0.1:{node.amqp}" for node in cluster.nodes),
                   *fault_options(options, directory),
                   *(["--formatter", "json"] if options.json else []), *options.test_options])


VERBS = {"start": do_start, "stop": do_stop, "restart": do_restart, "status": do_status,
         "logs": do_logs, "kill": do_kill, "hang": do_hang, "unhang": do_unhang,
         "resume": do_resume, "failover-test": do_failover_test}
STARTING_VERBS = ("start", "restart", "resume", "failover-test")
# The commands on which an option has an effect.
OPTION_VERBS = {"set": STARTING_VERBS, "reset_settings": STARTING_VERBS,
                "tls": ("start", "restart", "failover-test"), "json": ("status", "failover-test"),
                "freeze": ("failover-test",), "follow": ("logs",)}


def misplaced_option(options: argparse.Namespace) -> str | None:
    for name, verbs in OPTION_VERBS.items():
        if getattr(options, name) and options.verb not in verbs:
            return f"--{name.replace('_', '-')} applies only to: {', '.join(verbs)}"
    if options.keep_config and (options.set or options.reset_settings or options.tls):
        return "--keep-config cannot be combined with options that change the configuration"
    has_number = getattr(options, "number", None) is not None
    if has_number and options.verb in ("start", "stop", "restart", "status"):
        return f"{options.verb} applies to all nodes. For one node, use kill N and resume N"
    return None


def parse(arguments):
    parser = argparse.ArgumentParser(prog="deploy/quickstart", description=DESCRIPTION,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("verb", nargs="?", default="start", choices=VERBS, metavar="COMMAND",
                        help="one of the commands above (default: start)")
    if "failover-test" not in arguments:  # there, a number is the value of an option
        parser.add_argument("number", nargs="?", type=int, metavar="N",
                            help="a node number, starting at 1")
    parser.add_argument("--nodes", type=int, metavar="N",
                        help="number of nodes in a new cluster, 1 to 9 (default: 3)")
    parser.add_argument("--base-port", type=int, metavar="P",
                        help="AMQP port of node 1 (default: 5672); further nodes use the next "
                        "ports. The HTTP port is 10000 higher, and the cluster port 20000 higher")
    parser.add_argument("--data", metavar="DIR",
                        help="directory of the cluster (default: ~/.local/share/warren/P)")
    parser.add_argument("--build-dir", metavar="DIR",
                        help="use the executables in DIR instead of building them")
    parser.add_argument("--set", action="append", default=[], metavar="'KEY = VALUE'",
                        help="add a line to the warren.conf of the nodes that start. Later starts "
                        "keep it; may be repeated")
    parser.add_argument("--reset-settings", action="store_true",
                        help="remove the lines of earlier --set options")
    parser.add_argument("--tls", action="store_true",
                        help="start, restart: create certificates, use TLS between the nodes, and "
                        "add AMQPS on the ports below P and HTTPS 10000 higher. The cluster keeps "
                        "TLS until you delete DIR/certificates")
    parser.add_argument("--json", action="store_true", help="status, failover-test: print JSON")
    parser.add_argument("--keep-config", action="store_true",
                        help="resume: do not rewrite the node's warren.conf")
    parser.add_argument("--freeze", action="store_true",
                        help="failover-test: freeze each node instead of killing it")
    parser.add_argument("-f", "--follow", action="store_true", help="logs: keep printing new lines")
    options, unknown = parser.parse_known_args(arguments)
    if unknown and options.verb != "failover-test":
        parser.error(f"unrecognized arguments: {' '.join(unknown)}")
    options.test_options = unknown
    options.set += os.environ.pop("QUICKSTART_SETTINGS", "").splitlines()
    if problem := misplaced_option(options):
        parser.error(problem)
    if options.nodes is not None and not 1 <= options.nodes <= 9:
        parser.error("--nodes must be 1 to 9")
    options.data = os.path.abspath(options.data or data_home(options.base_port))
    return options


def main():
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # quietly, when piped into head
    options = parse(sys.argv[1:])
    try:
        VERBS[options.verb](options)
    except Problem as problem:
        print(f"quickstart: {problem}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("\nquickstart: interrupted; nodes that were started keep running. "
              "Stop them with deploy/quickstart stop", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
