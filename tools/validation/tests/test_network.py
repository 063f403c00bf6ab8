"""Tests message delay and loss against hand-computed values."""

import random
import statistics
import unittest

from testbed.distributions import sampler
from testbed.network import Network
from testbed.relay import Relay
from testbed.units import per_second, seconds, share

LEGS = {"request": "10ms", "response": "5ms"}


def network(fault=None, **options):
    faults = {"fault": {"name": {"start": "10s", "for": "10s", "what": fault}}} if fault else {}
    return {"network": {"legs": LEGS, **options}, **faults}


class Delays(unittest.TestCase):
    def test_last_matching_link_applies(self):
        links = [
            {"from": "a", "legs": {"request": "1ms"}},
            {"to": ["b", "c"], "legs": {"request": "2ms"}},
        ]
        net = Network(network(link=links), 1)
        self.assertEqual([net.delay("a", to, "request", 0) for to in "bcd"], [0.002, 0.002, 0.001])
        self.assertEqual(net.delay("d", "a", "request", 0), 0.01)
        self.assertEqual(net.delay("a", "b", "response", 0), 0.005)

    def test_no_delays_before_the_trial(self):
        self.assertEqual(Network(network(), 1).delay("a", "b", "request", -1), 0)

    def test_one_way_delay_is_half_rtt(self):
        net = Network({"network": {"rtt": {"constant": "30ms"}, "jitter": "1ms"}}, 1)
        self.assertEqual([net.delay("a", to, "request", 0) for to in "ab"], [0, 0.016])

    def test_partition_drops_messages(self):
        net = Network(network({"partition": {"at": "a"}}), 1)
        for sender, receiver, now, delay in [
            ("a", "b", 9.9, 0.01),
            ("a", "b", 10, None),
            ("b", "a", 19.9, None),
            ("b", "c", 15, 0.01),
            ("a", "b", 20, 0.01),
        ]:
            self.assertEqual(net.delay(sender, receiver, "request", now), delay)

    def test_one_way_slow_link(self):
        slow = {"from": "a", "to": "b", "one_way": True, "added": "1s", "factor": 3}
        net = Network(network({"link-slow": slow}), 1)
        self.assertAlmostEqual(net.delay("a", "b", "request", 10), 1.03)
        self.assertEqual(net.delay("a", "b", "response", 10), 0.005)

    def test_slow_location_delays_outbound_messages(self):
        net = Network(network({"site-slow": {"at": "b", "added": "1s"}}), 1)
        self.assertEqual(
            [net.delay("a", "b", leg, 10) for leg in ("request", "response")], [0.01, 1.005]
        )


class Retransmissions(unittest.TestCase):
    def test_connection_resumes_at_a_retransmission(self):
        """A message lost at 10.1 s is retransmitted at 10.3, 10.7, 11.5, 13.1, 16.3, and 22.7 s.

        For comparison, Redis replicas on real TCP with a 0.21 s timeout resumed 13.3 s after a 10 s
        partition started.
        """
        relay = Relay(network({"link-down": {}}), 1, "b", "response", None)
        relay.start = 100
        departure, arrival = relay.transmit("a", "request", 110.1)
        self.assertAlmostEqual(departure, 122.7)
        self.assertAlmostEqual(arrival, 122.71)


class Distributions(unittest.TestCase):
    def test_means(self):
        rng = random.Random(1)
        points = [{"at": 0, "value": "0s"}, {"at": "50%", "value": "1s"}, {"at": 1, "value": "5s"}]
        for spec, mean in [
            ({"uniform": {"min": "1s", "max": "3s"}}, 2),
            ({"exponential": {"mean": "2s"}}, 2),
            ({"normal": {"mean": "2s", "sd": "100ms"}}, 2),
            ({"lognormal": {"median": "1s", "sigma": 0.5}}, 1.1331),  # e^(0.5²/2)
            ({"gamma": {"shape": 4, "mean": "2s"}}, 2),
            ({"weibull": {"shape": 2, "scale": "1s"}}, 0.8862),  # √π / 2
            ({"pareto": {"min": "1s", "shape": 5}}, 1.25),  # 5 / 4
            ({"shifted": {"by": "1s", "rest": {"exponential": {"mean": "1s"}}}}, 2),
            ({"mixture": [{"weight": 1, "of": "1s"}, {"weight": 3, "of": "5s"}]}, 4),
            ({"quantiles": points}, 1.75),
        ]:
            with self.subTest(spec=spec):
                draw = sampler(spec)
                self.assertAlmostEqual(
                    statistics.fmean(draw(rng) for _ in range(40_000)), mean, delta=0.05
                )


class Units(unittest.TestCase):
    def test_units(self):
        self.assertEqual(
            [seconds(text) for text in ("250ms", "1h30m", "1_000us")], [0.25, 5400, 0.001]
        )
        self.assertEqual([per_second("40/s"), per_second("30/min")], [40, 0.5])
        self.assertEqual([share("5%"), share(0.5)], [0.05, 0.5])
        with self.assertRaises(ValueError):
            seconds("5 parsecs")
