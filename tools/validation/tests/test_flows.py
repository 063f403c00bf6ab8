"""What the testbed notes about flows, with a store whose answers are given.

Expected values are counted by hand.
"""

import unittest

from testbed import clock
from testbed.flow_metrics import flow_rows
from testbed.flows import Flow, Step, User, plan


class Store:
    """Writes get the version 1.

    Reads get the given answers, one after the other. It is always 10 s.
    """

    def __init__(self, answers):
        self.answers = iter(answers)

    def now(self):
        return 10.0

    def key(self, namespace, _item):
        return namespace

    async def write(self, _at, _key):
        return 1, self.now()

    async def read(self, *_):
        return next(self.answers)

    has_version = read


def step(kind, namespace, retries=0, is_by_name=False):
    return Step(kind, namespace, "a", 0, [0] * retries, is_by_name)


def carried_out(steps, answers, commits=()):
    flow = Flow("users", 0, 0, steps)
    clock.run(User(Store(answers), flow, dict(commits)).carry_out())
    return flow


class Outcomes(unittest.TestCase):
    def test_two_keys_must_have_the_same_version(self):
        steps = [step("read", "page"), step("read", "data")]
        for second, cause in [(1, "too_old"), (2, None), (3, "too_new")]:
            flow = carried_out(steps, answers=[2, second])
            self.assertEqual(flow.cause, cause)

    def test_a_reader_retries_until_it_finds_its_write(self):
        steps = [step("write", "db"), step("read", "db", retries=2)]
        for answers, outcome in [
            ([2], (None, 0)),
            ([0, 0, 1], (None, 2)),
            ([0, 0, 0, 1], ("read_your_writes", 2)),
        ]:
            flow = carried_out(steps, answers)
            self.assertEqual((flow.cause, flow.retries), outcome)

    def test_the_store_decides_whether_a_named_version_is_kept(self):
        steps = [step("read", "page"), step("read", "asset", is_by_name=True)]
        for is_there, cause in [(True, None), (False, "too_new")]:
            flow = carried_out(steps, [4, is_there], {("asset", 5): 7.0, ("asset", 6): 9.0})
            self.assertEqual(flow.cause, cause)

    def test_unknown_settings_are_rejected(self):
        scenario = {"client": {"users": {"steps": [{"read": "db", "keys": 20}]}}}
        with self.assertRaisesRegex(
            ValueError, r"does not support keys with flows \(client.users\)"
        ):
            plan(scenario, duration=10, seed=1)


class Rows(unittest.TestCase):
    def test_shares_have_verdicts(self):
        intact = Flow("users", item=0, start=0, steps=[], end=1)
        failed = Flow("users", item=0, start=0, steps=[], end=1, cause="too_new")
        batch = [intact, failed]
        for share, agrees in [(0.5, True), (0.4, False)]:
            predicted = {"users": {("flow_failures", "rate"): [share] * 10}}
            rows = flow_rows(predicted, [batch] * 10, 0.99)
            self.assertEqual(
                [(row.metric, row.measured.value, row.agrees) for row in rows],
                [("failed flows: users", 0.5, agrees)],
            )
