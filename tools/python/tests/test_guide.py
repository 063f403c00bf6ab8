"""The examples and the notebook of the guide run."""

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

    def test_the_page_about_python(self):
        os.symlink(ROOT / "scenarios", "scenarios")
        self.run_script(examples("python.md"))

    def test_the_pool_of_processes(self):
        self.run_script(examples("many-machines.md", "Local processes"))
        self.assert_same_as_program("results/plan", "run", "plan.toml")

    def test_the_notebook_shows_progress_tables_and_pictures(self):
        notebook = nbformat.read(ROOT / "docs/src/how-to/study.ipynb", as_version=4)
        shown = []

        class Client(nbclient.NotebookClient):
            def process_message(self, message, *rest):
                shown.extend(message["content"].get("data", {}).items())
                return super().process_message(message, *rest)

        Path("guide/src/how-to").mkdir(parents=True)
        os.symlink(ROOT / "scenarios", "scenarios")
        # The kernel is `python` on PATH. Each step of progress is reported, however fast the
        # machine is.
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        with mock.patch.dict(os.environ, PATH=path, EDGELAG_PROGRESS_MS="0"):
            Client(notebook, timeout=600, startup_timeout=600).execute(cwd="guide/src/how-to")

        for kind, part in [
            ("text/html", "<progress"),
            ("text/html", "of reads are stale"),
            ("text/html", '<img alt="latency"'),
            ("image/png", ""),
        ]:
            contents = [content for shown_kind, content in shown if shown_kind == kind]
            self.assertTrue(any(part in content for content in contents), (kind, part))
