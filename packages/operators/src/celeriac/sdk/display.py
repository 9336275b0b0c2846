"""Shows objects as text in a terminal and as HTML in Jupyter. All text is escaped here."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Iterable, Sequence
from html import escape
from typing import Any, Self

from .errors import legible

MAX_ROWS = 60
MAX_CELL_CHARACTERS = 100


class Card:
    """A title with lines, tables and figures below it."""

    def __init__(self, title: str, url: str | None = None) -> None:
        self._text = [legible(title)]
        link = "" if url is None else f' <a href="{escape(url)}" target="_blank" rel="noopener">open in the console</a>'
        self._html = [f"<p><strong>{escape(title)}</strong>{link}</p>"]

    def add_line(self, text: str) -> Self:
        self._text.append(legible(text))
        self._html.append(f"<p>{escape(text)}</p>")
        return self

    def add_table(self, header: Sequence[object], rows: Sequence[Sequence[object]]) -> Self:
        if not rows:
            return self
        cells = [[_format_cell(value) for value in row] for row in [header, *rows[:MAX_ROWS]]]
        widths = [max(map(len, column)) for column in zip(*cells, strict=False)]
        self._text += ["  ".join(map(str.ljust, row, widths)).rstrip() for row in cells]
        body = "".join(_html_row("td", row) for row in cells[1:])
        self._html.append(f"<table><thead>{_html_row('th', cells[0])}</thead><tbody>{body}</tbody></table>")
        return self.add_line(f"and {len(rows) - MAX_ROWS} more") if len(rows) > MAX_ROWS else self

    def add_figure(self, svg: str) -> Self:
        """Adds markup from `figures.py`. A terminal does not show it."""
        self._html.append(svg)
        return self

    def add_source(self, summary: str, source: str) -> Self:
        self._html.append(f"<details><summary>{escape(summary)}</summary><pre>{escape(source)}</pre></details>")
        return self

    def __str__(self) -> str:
        return "\n".join(self._text)

    def _repr_html_(self) -> str:
        # Without these classes, MathJax reads the text between two dollar signs as a formula.
        return f'<div class="tex2jax_ignore mathjax_ignore">{"".join(self._html)}</div>'

    __repr__ = __str__


class Displayed:
    def _describe(self) -> Card:
        raise NotImplementedError

    def __repr__(self) -> str:
        return str(self._describe())

    def _repr_html_(self) -> str:
        return self._describe()._repr_html_()


class Progress:
    """Redraws a card in Jupyter and a line in a terminal. Elsewhere, it prints a line whenever the `state` changes."""

    def __init__(self) -> None:
        self._handle: Any = None
        self._last = ""
        self._is_terminal = sys.stderr.isatty()
        self.shows_cards = _is_in_notebook()

    def show(self, card: Card, state: str, detail: str) -> None:
        if self.shows_cards:
            if self._handle is None:
                self._handle = sys.modules["IPython.display"].display(card, display_id=True)
            elif card._repr_html_() != self._last:
                self._handle.update(card)
            self._last = card._repr_html_()
        elif self._is_terminal:
            self._last = _one_line(f"{state} {detail}")[: shutil.get_terminal_size().columns - 1]
            print(f"\r\x1b[K{self._last}", end="", file=sys.stderr, flush=True)
        elif state != self._last:
            self._last = state
            notify(state)

    def close(self) -> None:
        if self._is_terminal and self._last and self._handle is None:
            print(file=sys.stderr)


def notify(text: str) -> None:
    # In a terminal, replace the progress line that may be showing.
    erase = "\r\x1b[K" if sys.stderr.isatty() and not _is_in_notebook() else ""
    print(erase + legible(text), file=sys.stderr, flush=True)


def _is_in_notebook() -> bool:
    ipython = sys.modules.get("IPython")
    return ipython is not None and "IPython.display" in sys.modules and hasattr(ipython.get_ipython(), "kernel")


def _one_line(text: str) -> str:
    return legible(" ".join(text.split()))


def _format_cell(value: object) -> str:
    if isinstance(value, float):
        return f"{value:.0f}" if value.is_integer() and abs(value) < 1e15 else f"{value:.6g}"
    text = "" if value is None else _one_line(str(value))
    return text if len(text) <= MAX_CELL_CHARACTERS else f"{text[: MAX_CELL_CHARACTERS - 1]}…"


def _html_row(tag: str, cells: Iterable[str]) -> str:
    return "<tr>" + "".join(f'<{tag} style="text-align:left">{escape(cell)}</{tag}>' for cell in cells) + "</tr>"
