"""Both brokers, and what each of them answered to every scenario."""

import concurrent.futures
import pathlib
import signal
import sys
import time

from player import Player, clean_up
from port_blocks import reserve_ports
from rabbitmq import RabbitMQ
from scenario import read_folder
from trial import Answer, Trial
from verdicts import Verdicts
from warren_cluster import Cluster

HERE = pathlib.Path(__file__).resolve().parent
AT_A_TIME = 8  # scenarios: most of their time is waiting
CALM_SECONDS = 0.5  # before each new try, so that one slow spell does not spoil them all


def play(scenario, ports, least_lines=0):
    """The Answer, or what went wrong with the playing itself. Connections go to the ports in
    turn: a to the first one, b to the next."""
    letters = "abcdef"
    try:
        try:
            return Player(scenario, {letter: ports[place % len(ports)]
                                     for place, letter in enumerate(letters)}).play(least_lines)
        finally:
            clean_up(scenario, ports[0])
    except Exception as error:  # noqa: BLE001 - one scenario must not end the others
        return Answer(f"(could not be played: {type(error).__name__}: {error})")


def play_scenarios(scenarios, play_one):
    """name -> Answer"""
    with concurrent.futures.ThreadPoolExecutor(AT_A_TIME) as pool:
        played = pool.map(play_one, scenarios)
        return dict(zip([scenario.name for scenario in scenarios], played, strict=True))


class Contest:
    def __init__(self, nodes=1):
        self.rabbitmq = RabbitMQ(reserve_ports())
        self.warren = Cluster(nodes=nodes)
        self.scenarios = read_folder(HERE / "scenarios")
        self.verdicts = Verdicts()
        self.theirs, self.ours = {}, {}

    def __enter__(self):
        # A runner whose time is over sends SIGTERM: the brokers must not outlive the test.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("ended by SIGTERM"))
        try:
            self.rabbitmq.start()
            self.warren.start()
            self.warren.wait_for_leaders(1)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.rabbitmq.stop()
        self.warren.destroy()

    def play_theirs(self, scenario):
        return play(scenario, [self.rabbitmq.port])

    def play_ours(self, scenario):
        """REQUIRES: RabbitMQ has played it, which tells how many frames to wait for."""
        theirs = self.theirs[scenario.name]
        listed = self.verdicts.differences.get(scenario.name, [])
        more = sum(1 if line.startswith("+") else -1 for line in listed)
        return play(scenario, self.ports(), len(theirs.transcript.splitlines()) + more)

    def play_all(self):
        """Warren follows RabbitMQ through the scenarios, so that their waits overlap."""
        with concurrent.futures.ThreadPoolExecutor(AT_A_TIME) as pool:
            theirs = {one.name: pool.submit(self.play_theirs, one) for one in self.scenarios}

            def follow(scenario):
                self.theirs[scenario.name] = theirs[scenario.name].result()
                return self.play_ours(scenario)

            try:
                self.ours = play_scenarios(self.scenarios, follow)
            finally:
                pool.shutdown(cancel_futures=True)

    def transcripts(self, name):
        return self.theirs[name].transcript, self.ours[name].transcript

    def hold_trial(self, scenario):
        """Further plays run while nothing else does."""
        def play_theirs():
            time.sleep(CALM_SECONDS)
            return self.play_theirs(scenario)

        name = scenario.name
        trial = Trial([self.theirs[name]], [self.ours[name]],
                      self.verdicts.differences.get(name, []))
        trial.hold(play_theirs, lambda: self.play_ours(scenario), scenario.depends_on_time())
        return trial

    def ports(self):
        return [self.warren.port(node) for node in range(1, self.warren.nodes + 1)]
