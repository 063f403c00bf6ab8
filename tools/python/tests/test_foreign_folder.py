"""Checks that untrusted results can't inject notebook scripts or terminal escape sequences."""

import base64
import json
from html.parser import HTMLParser
from pathlib import Path

import edgelag
from common import InFolder

SVG = '<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"><script>alert(1)</script></svg>'
TEXT = '"><script>alert(1)<\x1b[2J\x9b\u202e'
HARMLESS_TAGS = {"p", "small", "table", "thead", "tbody", "tr", "th", "td", "img"}


class TagCollector(HTMLParser):
    """An HTML parser that collects start tags and their attributes."""

    def __init__(self, text):
        super().__init__()
        self.tags = []
        self.feed(text)

    def handle_starttag(self, tag, attributes):
        self.tags.append((tag, dict(attributes)))


class UntrustedResults(InFolder):
    def setUp(self):
        super().setUp()
        files = {
            f"{TEXT}.svg": SVG,
            f"{TEXT}.csv": "a\n1\n",
            "summary.csv": f"a{TEXT},b\nx{TEXT},1\n",
            "report.html": "<script>alert(1)</script>",
        }
        table = {
            "columns": [{"heading": TEXT}],
            "rows": [{"name": TEXT, "cells": [{"text": TEXT}]}],
        }
        files["run.json"] = json.dumps(
            {"files": list(files), "summary": {"lines": [TEXT], "tables": [table]}}
        )
        for name, content in files.items():
            Path(name).write_text(content, encoding="utf-8")

        self.results = edgelag.load(".")
        self.views = [self.results, self.results.summary, self.results.pictures[TEXT]]

    def test_html_contains_only_safe_tags(self):
        for view in self.views:
            self.assertEqual(
                [name for name in dir(view) if name.startswith("_repr_")], ["_repr_html_"]
            )
            for tag, attributes in TagCollector(view._repr_html_()).tags:
                self.assertIn(tag, HARMLESS_TAGS)
                self.assertLessEqual(set(attributes), {"alt", "src"})

    def test_svg_renders_as_img(self):
        [(tag, attributes)] = TagCollector(self.results.pictures[TEXT]._repr_html_()).tags
        source = "data:image/svg+xml;base64," + base64.b64encode(SVG.encode()).decode()
        self.assertEqual((tag, attributes["src"]), ("img", source))

    def test_escapes_control_characters(self):
        with self.assertRaises(AttributeError) as caught:
            self.results.latency
        for text in [*map(repr, self.views), self.results.headline, str(caught.exception)]:
            self.assertTrue(text.replace("\n", "").isprintable(), ascii(text))
