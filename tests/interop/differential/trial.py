"""Decides whether the brokers agree on one scenario. A busy machine makes either of them late now
and then, and RabbitMQ has races of its own, so one play that differs is no difference yet."""

import dataclasses
from collections.abc import Callable

import timing
from comparer import differences

TRIES_ALONE = 5 if timing.ENABLED else 10
Play = tuple[str, str]  # RabbitMQ's transcript and Warren's


@dataclasses.dataclass
class Trial:
    plays: list[Play]
    agreed: bool

    @property
    def warren_wavered(self) -> bool:
        return len({ours for _, ours in self.plays}) > 1


def is_whole(transcript: str) -> bool:
    return "(waited in vain" not in transcript and "(could not be played" not in transcript


def agree(plays: list[Play], wanted: list[str]) -> bool:
    """Warren's last answer is one that RabbitMQ has given, but for the `wanted` differences. After
    a wrong answer Warren must give the right one twice in a row."""
    return any(is_whole(theirs)
               and all(differences(theirs, ours) == wanted for _, ours in plays[-2:])
               for theirs, _ in plays)


def hold_trial(first: Play, play_alone: Callable[[], Play], wanted: list[str]) -> Trial:
    plays = [first]
    while not agree(plays, wanted) and len(plays) <= TRIES_ALONE:
        plays.append(play_alone())
    return Trial(plays, agree(plays, wanted))
