"""Networks that fail under load. The links of nodes to each other are struck, and clients reach all
nodes all the time; soon after the healing every client on every node must be served."""

import datetime
import time

import checks
import timing
from checks import Blow
from faults import GROUPS, Fault
from survival_load import NODES

RETURN = 3.0  # s: the longest that a client waits after the healing
MOVED = 2.0  # s: until a node serves that starts at another address


class NetworkFault(Fault):
    network = True
    brief = False
    target_ms = 3000
    settle = 5.0

    def heal(self, victims):
        self.cluster.network.heal()

    def further_checks(self, published, consumed, struck, end):
        return checks.all_are_served_again(published + consumed, end, timing.deadline(RETURN))


class CutOff(NetworkFault):
    """a queue's leader cut off from the other nodes for {fault.settle:g} s"""

    brief = True

    def strike(self):
        victim = min(map(self.leader_of, GROUPS))  # the first nodes have the publishers
        self.cluster.network.cut_off(victim)
        return [victim]


class NoNetwork(NetworkFault):
    """no network among the nodes for {fault.settle:g} s"""

    brief = True
    settle = 14.0  # so that TCP would wait for as long again

    def strike(self):
        for node in NODES:
            self.cluster.network.cut_off(node)
        return list(NODES)


class Halves(NetworkFault):
    """two of four nodes cut off from the other two"""

    nodes = 4

    def strike(self):
        self.cluster.network.cut_between([1, 2], [3, 4])
        return [1, 2, 3, 4]


class LostLink(NetworkFault):
    """a queue's leader and a second node can reach only the third node"""

    def strike(self):
        leader = self.leader_of(GROUPS[1])
        other = leader % len(NODES) + 1
        self.cluster.network.cut_between([leader], [other])
        return [leader, other]


class OneWay(NetworkFault):
    """one-way partition: a queue's leader can receive but not send"""

    def strike(self):
        victim = self.leader_of(GROUPS[2])
        for other in NODES:
            if other != victim:
                self.cluster.network.cut(victim, other)
        return [victim]


class SlowLink(NetworkFault):
    """200 ms of delay each way and 5% packet loss on the link of a queue's leader"""

    def strike(self):
        self.victim = self.leader_of(GROUPS[3])
        self.cluster.network.slow_down(self.victim, delay_ms=200, loss_percent=5)
        return [self.victim]

    def heal(self, victims):
        self.cluster.network.speed_up(self.victim)


class Moved(NetworkFault):
    """a node's host is lost and returns at another address, before DNS is updated"""

    brief = True
    settle = 1.0
    others_go_on = False  # it may return before they have noticed

    def strike(self):
        victim = self.leader_of(GROUPS[0])
        begin = time.monotonic()
        self.cluster.network.cut_off(victim)
        self.cluster.kill(victim)
        self.blows = [Blow((victim,), begin, begin + self.settle)]
        return [victim]

    def heal(self, victims):
        for victim in victims:
            self.cluster.network.heal()
            self.cluster.network.move(victim)
            known = len(self.cluster.log(victim))
            self.cluster.resume(victim)
            self.took = start_took(self.cluster.log(victim)[known:])
            self.cluster.network.tell_names()

    def further_checks(self, published, consumed, struck, end):
        return [] if timing.at_most(self.took, MOVED) else [
            f"the node that moved served after {self.took:.1f} s, {MOVED:.0f} s are allowed"]


def start_took(log):
    """Seconds from the node's first word until it was ready for clients: the machine may be slow to
    start a process."""
    begin, end = (next(datetime.datetime.fromisoformat(line[:32]) for line in log.splitlines()
                       if text in line)
                  for text in ("starts; data in", "ready for clients: the replicas are in sync"))
    return (end - begin).total_seconds()


def set_silence(seconds, light_load):
    """How long networks fail."""
    for fault in (CutOff, NoNetwork, Halves, LostLink, OneWay, SlowLink):
        fault.settle, fault.light_load = seconds, light_load


FAULTS = {
    "cut_off": CutOff,
    "no_network": NoNetwork,
    "halves": Halves,
    "lost_link": LostLink,
    "one_way": OneWay,
    "slow_link": SlowLink,
    "moved": Moved,
}
