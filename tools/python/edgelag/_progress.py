"""Shows the progress of a command."""

import html
import sys
from typing import Any


class Progress:
    """A bar in a notebook, a line on a terminal, and nothing elsewhere.

    It disappears at the end.
    """

    def __init__(self, is_wanted: bool) -> None:
        # IPython is loaded if this is a notebook; it is no dependency.
        shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
        self._in_notebook = is_wanted and hasattr(shell, "kernel")
        self._on_terminal = is_wanted and sys.stderr is not None and sys.stderr.isatty()
        self._display: Any = None
        self._is_shown = False

    def show(self, percent: int, text: str) -> None:
        self._is_shown = True
        self._draw(f'<progress max="100" value="{percent}"></progress> {html.escape(text)}', text)

    def close(self) -> None:
        if self._is_shown:
            self._draw("", "")

    def _draw(self, markup: str, text: str) -> None:
        if self._in_notebook:
            content = {"text/html": markup, "text/plain": text}
            if self._display is None:
                self._display = sys.modules["IPython.display"].display(
                    content, raw=True, display_id=True
                )
            else:
                self._display.update(content, raw=True)
        elif self._on_terminal:
            print(f"\r\x1b[K{text}", end="", file=sys.stderr, flush=True)
