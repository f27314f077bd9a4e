"""The SCRAM keys of a user whose password has changed."""

from feature import ACCESS, Feature, Observations
from kafka_scram import scram_accepts
from running_broker import WARREN

PASSWORDS = ("former", "cürrent")


class ScramLogins(Feature):
    products = (WARREN,)

    def build(self) -> None:
        self.user = self.name()
        for password in PASSWORDS:
            self.put("users", self.user, password=password, tags="")
        self.put("permissions", self.vhost, self.user, configure="", write="", read="")

    def observe(self) -> Observations:
        for password in PASSWORDS:
            yield ACCESS, f"the {password} password", scram_accepts(
                self.broker.kafka_address, f"{self.vhost}:{self.user}", password)
