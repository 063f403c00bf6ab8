"""Progress reporting for notebooks and terminals."""

import html
import sys
from typing import Any


class Progress:
    """A progress indicator that is erased on close.

    Renders as a bar in notebooks and a status line in terminals, and is silent elsewhere.
    """

    def __init__(self, enabled: bool) -> None:
        # Avoid depending on IPython. A notebook will have imported it already.
        shell = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
        self._in_notebook = enabled and hasattr(shell, "kernel")
        self._on_terminal = enabled and sys.stderr is not None and sys.stderr.isatty()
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
