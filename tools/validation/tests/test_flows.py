"""Tests flow outcomes against hand-computed values, using a store with canned responses."""

import unittest

from testbed import clock
from testbed.flow_metrics import flow_rows
from testbed.flows import Flow, Step, User, plan


class Store:
    """A fake store with its clock frozen at 10 s.

    Writes return version 1, and reads return `responses` in order.
    """

    def __init__(self, responses):
        self.responses = iter(responses)

    def now(self):
        return 10.0

    def key(self, namespace, _item):
        return namespace

    async def write(self, _at, _key):
        return 1, self.now()

    async def read(self, *_):
        return next(self.responses)

    has_version = read


def step(kind, namespace, retries=0, is_by_name=False):
    return Step(kind, namespace, "a", 0, [0] * retries, is_by_name)


def run_flow(steps, responses, commits=()):
    flow = Flow("users", 0, 0, steps)
    clock.run(User(Store(responses), flow, dict(commits)).carry_out())
    return flow


class Outcomes(unittest.TestCase):
    def test_detects_version_skew(self):
        steps = [step("read", "page"), step("read", "data")]
        for second, cause in [(1, "too_old"), (2, None), (3, "too_new")]:
            flow = run_flow(steps, responses=[2, second])
            self.assertEqual(flow.cause, cause)

    def test_retries_until_write_is_visible(self):
        steps = [step("write", "db"), step("read", "db", retries=2)]
        for responses, outcome in [
            ([2], (None, 0)),
            ([0, 0, 1], (None, 2)),
            ([0, 0, 0, 1], ("read_your_writes", 2)),
        ]:
            flow = run_flow(steps, responses)
            self.assertEqual((flow.cause, flow.retries), outcome)

    def test_queries_store_for_named_version(self):
        steps = [step("read", "page"), step("read", "asset", is_by_name=True)]
        for is_available, cause in [(True, None), (False, "too_new")]:
            flow = run_flow(steps, [4, is_available], {("asset", 5): 7.0, ("asset", 6): 9.0})
            self.assertEqual(flow.cause, cause)

    def test_rejects_unknown_settings(self):
        scenario = {"client": {"users": {"steps": [{"read": "db", "keys": 20}]}}}
        with self.assertRaisesRegex(
            ValueError, r"does not support keys with flows \(client.users\)"
        ):
            plan(scenario, duration=10, seed=1)


class Rows(unittest.TestCase):
    def test_compares_failure_rates(self):
        intact = Flow("users", item=0, start=0, steps=[], end=1)
        failed = Flow("users", item=0, start=0, steps=[], end=1, cause="too_new")
        batch = [intact, failed]
        for failure_rate, agrees in [(0.5, True), (0.4, False)]:
            predicted = {"users": {("flow_failures", "rate"): [failure_rate] * 10}}
            rows = flow_rows(predicted, [batch] * 10, 0.99)
            self.assertEqual(
                [(row.metric, row.measured.value, row.agrees) for row in rows],
                [("failed flows: users", 0.5, agrees)],
            )
