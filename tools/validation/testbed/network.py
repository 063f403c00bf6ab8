"""The network of a scenario: how long each message takes, and which messages faults delay or lose."""

import random

from .distributions import sampler
from .units import names, seconds, share

# Legs of an exchange that go back to the location that asked.
ANSWERS = {"response", "read_response", "write_ack"}


class Network:
    """Draws the delays of messages. All times are in seconds since the start of the trial. Before it, messages take no
    time, so that stores can be set up quickly."""

    def __init__(self, scenario, seed):
        network = scenario.get("network", {})
        if not {"legs", "link"} & network.keys() and "constant" not in network.get("rtt", {}):
            raise ValueError(
                "the testbed needs network.legs, link or rtt.constant; it cannot draw geographic delays"
            )
        self.one_way = seconds(network.get("rtt", {}).get("constant", "0s")) / 2
        self.jitter = sampler(network.get("jitter", "0s"))
        links = [{"legs": network.get("legs", {})}, *network.get("link", [])]
        self.links = [
            (link, {leg: sampler(law) for leg, law in link["legs"].items()})
            for link in reversed(links)
        ]
        self.faults = [LinkFault(fault) for fault in scenario.get("fault", {}).values()]
        self.random = random.Random(seed)

    def delay(self, asking, answering, leg, now):
        """The delay of one message of an exchange between two locations, or `None` if the message is lost."""
        if now < 0:
            return 0.0
        delay = self.delay_without_faults(asking, answering, leg)
        extra = 0.0
        sender, receiver = (answering, asking) if leg in ANSWERS else (asking, answering)
        for fault in self.faults:
            if fault.affects(sender, receiver, now):
                if self.random.random() < fault.loss:
                    return None
                extra += delay * (fault.factor - 1) + fault.added
        return delay + extra

    def delay_without_faults(self, asking, answering, leg):
        for link, laws in self.links:
            if leg in laws and connects(link, asking, answering):
                return laws[leg](self.random)
        return 0.0 if asking == answering else self.one_way + self.jitter(self.random)


class LinkFault:
    """What a fault does to messages between locations."""

    def __init__(self, fault):
        [(self.kind, self.what)] = fault["what"].items()
        self.start = seconds(fault["at"])
        self.end = self.start + seconds(fault["for"])
        self.loss = (
            1.0
            if self.kind in ("link-down", "cut-off", "site-down")
            else share(self.what.get("share", 0))
        )
        self.factor = self.what.get("factor", 1) if self.kind == "link-slow" else 1
        self.added = seconds(self.what.get("added", "0s"))

    def affects(self, sender, receiver, now):
        """Whether the fault applies to a message that is sent now."""
        if not self.start <= now < self.end:
            return False
        at = names(self.what.get("at", []))
        if self.kind == "cut-off":
            return (sender in at) != (receiver in at)
        if self.kind == "site-down":
            return sender in at or receiver in at
        if self.kind == "site-slow":
            return sender in at and sender != receiver
        if self.kind.startswith("link-"):
            is_both_ways = not self.what.get("one_way")
            return (
                connects(self.what, sender, receiver)
                or is_both_ways
                and connects(self.what, receiver, sender)
            )
        return False


def connects(link, start, end):
    """Whether a table with the optional keys `from` and `to` applies to two locations."""
    return start in names(link.get("from", start)) and end in names(link.get("to", end))
