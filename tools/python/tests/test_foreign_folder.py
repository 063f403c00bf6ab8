"""Nothing in somebody else's results folder runs in a notebook or commands a terminal."""

import base64
import json
from html.parser import HTMLParser
from pathlib import Path

import edgelag
from common import InFolder

SVG = '<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"><script>alert(1)</script></svg>'
TEXT = '"><script>alert(1)<\x1b[2J\x9b\u202e'
HARMLESS_TAGS = {"p", "small", "table", "thead", "tbody", "tr", "th", "td", "img"}


class Elements(HTMLParser):
    """The tags of a text, each with its attributes."""

    def __init__(self, text):
        super().__init__()
        self.found = []
        self.feed(text)

    def handle_starttag(self, tag, attributes):
        self.found.append((tag, dict(attributes)))


class ForeignFolder(InFolder):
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
        self.shown = [self.results, self.results.summary, self.results.pictures[TEXT]]

    def test_notebooks_get_only_text_tables_and_images(self):
        for shown in self.shown:
            self.assertEqual(
                [name for name in dir(shown) if name.startswith("_repr_")], ["_repr_html_"]
            )
            for tag, attributes in Elements(shown._repr_html_()).found:
                self.assertIn(tag, HARMLESS_TAGS)
                self.assertLessEqual(set(attributes), {"alt", "src"})

    def test_a_picture_is_an_image_of_its_file(self):
        [(tag, attributes)] = Elements(self.results.pictures[TEXT]._repr_html_()).found
        source = "data:image/svg+xml;base64," + base64.b64encode(SVG.encode()).decode()
        self.assertEqual((tag, attributes["src"]), ("img", source))

    def test_terminals_get_no_control_characters(self):
        with self.assertRaises(AttributeError) as missing:
            self.results.latency
        for text in [*map(repr, self.shown), self.results.headline, str(missing.exception)]:
            self.assertTrue(text.replace("\n", "").isprintable(), ascii(text))
