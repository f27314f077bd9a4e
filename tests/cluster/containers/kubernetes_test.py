#!/usr/bin/env python3
"""Faults on a Warren that runs in Kubernetes, under load: in the cluster that `kubectl` points at.

    kubernetes_test.py [--namespace NAME] [--rounds N] [FAULT...]

Faults: delete, force-delete, restart, drain, lose-volume, resize, apply (with --kustomization DIR)
and cut (with --cut-command and --heal-command). Without any named: all that need no option.

A pod with Python publishes and consumes in a virtual host of its own, which is deleted afterwards;
nothing else in the cluster is touched but Warren's pods, and with drain and cut their machines. So
try it where nobody works. Prints a table, and fails when anything confirmed was lost, came twice
without `redelivered`, or took longer than it may.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import secrets
import signal
import subprocess
import sys
import time
import traceback

import import_paths
from kubectl import Kubectl, LoadPod, Pods
from kubernetes_load import RATE
from warren_cluster import wait_until

NAME = "kubernetes-test"  # of the user and the virtual host
PROCESS_ENDS_MS, HOST_IS_SILENT_MS = 500, 3000  # the longest time without a confirm
START_S = 5.0  # from the start of a pod that has its volume until it is ready
RETURN_S = 3.0  # from the network's return until the pod serves


@dataclasses.dataclass
class Outcome:
    fault: str
    confirm_ms: float | None = None
    service_ms: float | None = None
    ready_s: float | None = None
    confirmed: int = 0
    broken: list = dataclasses.field(default_factory=list)


class Stage:
    """Warren under load, and what an operator can do to it."""

    def __init__(self, options):
        self.options = options
        self.kubectl = Kubectl(options.namespace)
        self.pods = Pods(self.kubectl)
        self.nodes = int(self.kubectl("get", "statefulset", "warren", "--output",
                                      "jsonpath={.spec.replicas}"))
        self.pods.wait_until_all_are_ready(self.nodes)
        self.load = LoadPod(self.kubectl, options.load_image, options.load_machine)
        self.password = secrets.token_hex(16)
        self.new, self.ready_s, self.broken = [], [], []

    def warrenctl(self, *arguments):
        return self.kubectl("exec", "warren-0", "--", "warrenctl", "--quiet",
                            *self.options.warrenctl, *arguments)

    def begin(self):
        self.clear()  # what an ended run left
        self.warrenctl("add_vhost", NAME)
        self.warrenctl("add_user", NAME, self.password)
        self.warrenctl("--vhost", NAME, "set_permissions", NAME, ".*", ".*", ".*")
        self.new, self.ready_s, self.broken = [], [], []
        self.load.start({
            "nodes": [f"warren-{i}.warren-nodes" for i in range(self.nodes)], "service": "warren",
            "vhost": NAME, "user": NAME, "password": self.password, "rate": self.options.rate})

    def clear(self):
        self.load.stop()
        for command in ("delete_vhost", "delete_user"):
            with contextlib.suppress(RuntimeError):
                self.warrenctl(command, NAME)

    def close(self):
        self.load.remove()
        self.pods.close()

    def shell(self, command, pod):
        """An operator's own command, told which machine and which address it is to strike."""
        subprocess.run(command.format(node=pod.node, address=pod.address), shell=True, check=True,
                       timeout=60)

    def victim(self, strikes_machine=False):
        """The pod that leads most queues. If possible, it is not on the machine of the load."""
        pods = list(self.pods.by_name.values())
        apart = [pod for pod in pods if pod.node != self.load.node]
        if strikes_machine and not apart:
            raise RuntimeError("all of Warren's pods run on the machine of the load")
        leaders = self.warrenctl("--vhost", NAME, "list_queues", "leader")
        return max(apart or pods, key=lambda pod: (leaders.count(f"@{pod.name}."), pod.name))

    @contextlib.contextmanager
    def struck(self, pod):
        number = int(pod.name.rpartition("-")[2]) + 1
        self.load.say(f"strike {number}")
        yield number
        self.load.say(f"healed {number}")

    def replaced(self, pod, within_s=START_S):
        self.pods.wait_until_replaced(pod)
        self.new.append((pod.name, within_s))

    def measure_starts(self):
        for name, within_s in self.new:
            took = self.pods.start_to_ready_s(name)
            self.ready_s.append(took)
            if took > within_s:
                self.broken.append(f"{name} was ready {took:.1f} s after its start")


def delete(stage):
    """`kubectl delete pod`"""
    pod = stage.victim()
    with stage.struck(pod):
        stage.kubectl("delete", "pod", pod.name, "--wait=false")
        stage.replaced(pod)


def force_delete(stage):
    """`kubectl delete pod --force --grace-period=0`"""
    pod = stage.victim()
    with stage.struck(pod):
        stage.kubectl("delete", "pod", pod.name, "--force", "--grace-period=0")
        stage.replaced(pod)


@contextlib.contextmanager
def rollout(stage):
    """Follows the rollout that the body starts. Pods are replaced one by one, the last first."""
    before = sorted(stage.pods.by_name.values(), reverse=True)
    yield
    for pod in before:
        stage.pods.wait(lambda pods, pod=pod: pods[pod.name].deleted
                        or pods[pod.name].uid != pod.uid, f"{pod.name} to be replaced")
        with stage.struck(pod):
            stage.replaced(pod)


def restart(stage):
    """`kubectl rollout restart`, each pod"""
    with rollout(stage):
        stage.kubectl("rollout", "restart", "statefulset/warren")


def apply(stage):
    """`kubectl apply` of another image or configuration, each pod"""
    with rollout(stage):
        stage.kubectl("apply", "--kustomize", stage.options.kustomization)


def drain(stage):
    """`kubectl drain` of a machine, and `uncordon` after 10 s"""
    pod = stage.victim(strikes_machine=True)
    with stage.struck(pod):
        try:
            stage.kubectl("drain", pod.node, "--ignore-daemonsets", "--delete-emptydir-data",
                          "--pod-selector", "app.kubernetes.io/name=warren")
            time.sleep(10)
        finally:
            stage.kubectl("uncordon", pod.node)
        stage.replaced(pod)


def lose_volume(stage):
    """a pod's volume claim deleted, and the pod"""
    pod = stage.victim()
    with stage.struck(pod):
        stage.kubectl("delete", "persistentvolumeclaim", f"data-{pod.name}", "--wait=false")
        stage.kubectl("delete", "pod", pod.name, "--wait=false")
        stage.replaced(pod, within_s=float("inf"))  # it fetches all there is


def cut(stage):
    """a machine's network cut"""
    pod = stage.victim(strikes_machine=True)
    with stage.struck(pod) as number:
        stage.shell(stage.options.cut_command, pod)
        try:
            time.sleep(stage.options.silence)
        finally:
            stage.shell(stage.options.heal_command, pod)
        took = stage.load.say(f"served {number}")["served"]
        stage.ready_s.append(took)
        if took > RETURN_S:
            stage.broken.append(f"{pod.name} served {took:.1f} s after its network was back")
    stage.pods.wait_until_all_are_ready(stage.nodes)


def kubectl_commands(page):
    """The arguments of the two kubectl commands on a page of docs/operate."""
    text = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "operate" / page).read_text()
    first, second = (line.split()[2:] for line in text.splitlines()
                     if line.startswith("$ kubectl "))
    return first, second


def resize(stage):
    """3 → 5 → 3 → 5 → 3 pods, with the old volumes"""
    grow, shrink = kubectl_commands("add-node.md"), kubectl_commands("remove-node.md")

    def rests():
        rows = json.loads(stage.warrenctl("list_members", "--formatter", "json"))
        return len(rows) if all(row["copies"] > 2 and not row["moving"] for row in rows) else 0

    stage.load.say("strike 0")
    for size, typed in [(5, grow), (3, shrink)] * 2:
        for command in typed:
            stage.kubectl(*command)
        wait_until(lambda size=size: rests() == size, 300, 2, f"{size} members at rest")
        if size == 3:
            stage.kubectl("wait", "--for=delete", "--timeout=90s", "pod/warren-3", "pod/warren-4")
    stage.load.say("healed 0")
    time.sleep(1)  # the watch has told of their end
    for name in ("warren-3", "warren-4"):
        del stage.pods.by_name[name]


FAULTS = {"delete": delete, "force-delete": force_delete, "restart": restart, "drain": drain,
          "lose-volume": lose_volume, "resize": resize, "apply": apply, "cut": cut}
NEEDS = {"apply": ("kustomization",), "cut": ("cut_command", "heal_command")}


def run_round(stage, name):
    outcome = Outcome(FAULTS[name].__doc__)
    try:
        stage.begin()
        FAULTS[name](stage)
        time.sleep(2)
        stage.measure_starts()
        seen = stage.load.say("finish")
        outcome = Outcome(outcome.fault, seen["confirm_ms"], seen["service_ms"],
                          max(stage.ready_s, default=None), seen["confirmed"],
                          seen["broken"] + stage.broken)
        allowed = HOST_IS_SILENT_MS if name == "cut" else PROCESS_ENDS_MS
        if outcome.confirm_ms > allowed:
            outcome.broken.append(f"{outcome.confirm_ms:.0f} ms without a confirm: "
                                  + "; ".join(seen["waited"]))
        stage.clear()
        stage.pods.wait_until_all_are_ready(stage.nodes)
    except Exception:  # noqa: BLE001
        outcome.broken.append(traceback.format_exc())
    return outcome


def worst(rounds, field, digits):
    values = [value for one in rounds if (value := getattr(one, field)) is not None]
    return f"{max(values):.{digits}f}" if values else "–"


def table(outcomes):
    lines = ["| Fault | Rounds | Longest time without a confirm, ms | the same at the Service, ms "
             "| Ready after, s | Confirmed | Broken |",
             "| --- | --- | --- | --- | --- | --- | --- |"]
    for fault, rounds in outcomes.items():
        cells = [fault, len(rounds), worst(rounds, "confirm_ms", 0), worst(rounds, "service_ms", 0),
                 worst(rounds, "ready_s", 1), sum(one.confirmed for one in rounds),
                 sum(bool(one.broken) for one in rounds)]
        lines.append(f"| {' | '.join(map(str, cells))} |")
    return "\n".join(lines)


def parse():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("faults", nargs="*", metavar="FAULT", help=", ".join(FAULTS))
    parser.add_argument("--namespace", help="where Warren runs (that of kubectl's context)")
    parser.add_argument("--rounds", type=int, default=1, help="how often each fault strikes")
    parser.add_argument("--rate", type=int, default=RATE,
                        help="messages a second from each publisher (%(default)s)")
    parser.add_argument("--load-image", default="python:3-slim", metavar="IMAGE",
                        help="any with Python 3 (%(default)s)")
    parser.add_argument("--load-machine", metavar="NODE",
                        help="where the load runs: a machine that is never struck")
    parser.add_argument("--warrenctl", type=str.split, default=[], metavar="OPTIONS",
                        help="such as '--user admin --password ...' for nodes of Warren 0.1.0")
    parser.add_argument("--kustomization", metavar="DIR", help="what `apply` applies")
    parser.add_argument("--cut-command", metavar="COMMAND",
                        help="cuts the network of the machine {node}; {address} is the pod's")
    parser.add_argument("--heal-command", metavar="COMMAND", help="brings it back")
    parser.add_argument("--silence", type=float, default=60, metavar="SECONDS",
                        help="how long the network is cut (%(default)s)")
    options = parser.parse_args()
    for name in options.faults:
        if name not in FAULTS:
            parser.error(f"no fault is called {name}; there are {', '.join(FAULTS)}")
        for needed in NEEDS.get(name, ()):
            if not getattr(options, needed):
                parser.error(f"{name} needs --{needed.replace('_', '-')}")
    options.faults = options.faults or [name for name in FAULTS if name not in NEEDS]
    return options


def main():
    options = parse()
    # So that the load ends with a run that is ended.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("kubernetes_test.py: ended by SIGTERM"))
    stage = Stage(options)
    outcomes = {}
    try:
        for name in options.faults:
            for _ in range(options.rounds):
                outcome = run_round(stage, name)
                outcomes.setdefault(outcome.fault, []).append(outcome)
                print(table({outcome.fault: [outcome]}).splitlines()[-1],
                      *(f"  BROKEN: {sentence}" for sentence in outcome.broken), sep="\n",
                      flush=True)
    finally:
        stage.close()
        print(table(outcomes))
    sys.exit(any(o.broken for rounds in outcomes.values() for o in rounds))


if __name__ == "__main__":
    main()
