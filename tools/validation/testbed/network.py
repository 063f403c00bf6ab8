"""Emulates a scenario's network, so real processes see the modeled delays and message loss."""

import random
import typing

from .distributions import sampler
from .scenarios import period, scenario_faults
from .units import names, seconds, share

# Legs that travel from the responder back to the requester.
RESPONSE_LEGS = {"response", "read_response", "write_ack"}


# Fault kinds that drop every affected message.
TOTAL_LOSS = {"link-down", "partition", "site-down"}


class Link(typing.NamedTuple):
    ends: dict  # endpoint filters `from` and `to`, both optional
    samplers: dict  # leg name -> delay sampler


class Network:
    """Samples message delays.

    Times are in seconds from the trial start. Messages sent before the trial have zero delay, which
    keeps store initialization fast.
    """

    def __init__(self, scenario, seed):
        network = scenario.get("network", {})
        rtt = network.get("rtt", {})
        if not ("legs" in network or "link" in network or "constant" in rtt):
            raise ValueError(
                "the testbed needs network.legs, link or rtt.constant; "
                "it cannot draw geographic delays"
            )
        self.one_way = seconds(rtt.get("constant", "0s")) / 2
        self.jitter = sampler(network.get("jitter", "0s"))

        # Order by precedence: the last link wins, and `network.legs` is the fallback.
        self.links = []
        for table in reversed([{"legs": network.get("legs", {})}, *network.get("link", [])]):
            samplers = {leg: sampler(distribution) for leg, distribution in table["legs"].items()}
            self.links.append(Link(table, samplers))

        self.faults = [LinkFault(fault) for fault in scenario_faults(scenario)]
        self.random = random.Random(seed)

    def delay(self, requester, responder, leg, now):
        """Samples the delay for one leg of an exchange. Returns `None` if a fault drops it."""
        if now < 0:
            return 0.0

        delay = self.delay_without_faults(requester, responder, leg)
        extra = 0.0
        sender, receiver = (
            (responder, requester) if leg in RESPONSE_LEGS else (requester, responder)
        )
        for fault in self.faults:
            if fault.affects(sender, receiver, now):
                if self.random.random() < fault.loss:
                    return None
                extra += delay * (fault.factor - 1) + fault.added
        return delay + extra

    def delay_without_faults(self, requester, responder, leg):
        for link in self.links:
            if leg in link.samplers and connects(link.ends, requester, responder):
                return link.samplers[leg](self.random)
        return 0.0 if requester == responder else self.one_way + self.jitter(self.random)


class LinkFault:
    """The loss and extra delay that a fault imposes on messages."""

    def __init__(self, fault):
        [(self.kind, self.what)] = fault["what"].items()
        self.start, self.end = period(fault)
        self.loss = 1.0 if self.kind in TOTAL_LOSS else share(self.what.get("share", 0))
        self.factor = self.what.get("factor", 1) if self.kind == "link-slow" else 1
        self.added = seconds(self.what.get("added", "0s"))

    def affects(self, sender, receiver, now):
        """Returns whether this fault applies to a message sent at time `now`."""
        if not self.start <= now < self.end:
            return False

        at = names(self.what.get("at", []))
        if self.kind == "partition":
            return (sender in at) != (receiver in at)
        if self.kind == "site-down":
            return sender in at or receiver in at
        if self.kind == "site-slow":
            return sender in at and sender != receiver
        if self.kind.startswith("link-"):
            is_forward = connects(self.what, sender, receiver)
            is_backward = connects(self.what, receiver, sender)
            return is_forward or (is_backward and not self.what.get("one_way"))
        return False


def connects(link, source, destination):
    """Returns whether the route matches `link`. A missing `from` or `to` matches any location."""
    return source in names(link.get("from", source)) and destination in names(
        link.get("to", destination)
    )
