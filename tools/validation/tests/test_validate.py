"""Tests the retry and pass/fail logic behind `validate.py --short`."""

import types
import unittest
from unittest import mock

import validate

AGREES = types.SimpleNamespace(agrees=True, was_disturbed=True)
DIFFERS = types.SimpleNamespace(agrees=False, was_disturbed=False)
DISTURBED = types.SimpleNamespace(agrees=False, was_disturbed=True)


class ShortValidation(unittest.TestCase):
    def test_only_undisturbed_differences_fail(self):
        for results, passes in [
            ([AGREES], True),
            ([DIFFERS, AGREES], True),
            ([DIFFERS, DIFFERS], False),
            ([DISTURBED, AGREES], True),
            ([DISTURBED, DISTURBED], True),
            ([DISTURBED, DIFFERS], False),
            ([DIFFERS, DISTURBED], True),
        ]:
            with (
                self.subTest(results=results),
                mock.patch.object(validate, "validate", side_effect=results),
            ):
                self.assertEqual(validate.passes_short_check("redis-replica", None, 20), passes)
