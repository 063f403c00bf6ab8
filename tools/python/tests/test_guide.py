"""Runs the guide's Python examples and notebook."""

import os
import subprocess
import sys
from pathlib import Path
from unittest import mock

import nbclient
import nbformat
from common import ROOT, InFolder, examples


class Guide(InFolder):
    def run_script(self, text):
        Path("script.py").write_text(text)
        subprocess.run([sys.executable, "script.py"], check=True, stdout=subprocess.DEVNULL)

    def test_python_examples(self):
        os.symlink(ROOT / "scenarios", "scenarios")
        self.run_script(examples("python.md"))

    def test_process_pool_matches_cli(self):
        self.run_script(examples("many-machines.md", "Local processes"))
        self.assert_same_as_program("results/plan", "run", "plan.toml")

    def test_notebook_shows_progress_tables_and_charts(self):
        notebook = nbformat.read(ROOT / "docs/src/how-to/study.ipynb", as_version=4)
        outputs = []

        class Client(nbclient.NotebookClient):
            def process_message(self, message, *rest):
                outputs.extend(message["content"].get("data", {}).items())
                return super().process_message(message, *rest)

        Path("guide/src/how-to").mkdir(parents=True)
        os.symlink(ROOT / "scenarios", "scenarios")
        # Jupyter starts its kernel with the `python` on PATH. Disable progress throttling so that
        # even a fast machine reports every update.
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        with mock.patch.dict(os.environ, PATH=path, EDGELAG_PROGRESS_MS="0"):
            Client(notebook, timeout=600, startup_timeout=600).execute(cwd="guide/src/how-to")

        for kind, part in [
            ("text/html", "<progress"),
            ("text/html", "of reads are stale"),
            ("text/html", '<img alt="latency"'),
            ("image/png", ""),
        ]:
            contents = [content for output_kind, content in outputs if output_kind == kind]
            self.assertTrue(any(part in content for content in contents), (kind, part))
