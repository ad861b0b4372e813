"""The first rows of a result, as text for a terminal and as HTML for a notebook."""
from __future__ import annotations

import html
import unicodedata
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

SHOWN_ROWS, WIDEST_CELL = 20, 80


def cell_of(value: Any) -> str:
    """No character of the text can move the cursor, or change a color or the direction of writing."""
    text = "NULL" if value is None else '"NULL"' if value == "NULL" else str(value)
    shown = "".join(letter if letter.isprintable() else repr(letter)[1:-1] for letter in text[:WIDEST_CELL + 1])
    return shown if len(shown) <= WIDEST_CELL else shown[:WIDEST_CELL - 1] + "…"


def width_of(text: str) -> int:
    """In the columns of a terminal."""
    return sum(0 if unicodedata.combining(letter) else 1 + (unicodedata.east_asian_width(letter) in "WF") for letter in text)


@dataclass(frozen=True)
class Preview:
    names: Sequence[str]
    types: Sequence[str]
    rows: Sequence[tuple[Any, ...]]
    summary: str  # Such as "2 rows".

    def text(self) -> str:
        head = [list(map(cell_of, self.names)), list(map(cell_of, self.types))]
        body = [list(map(cell_of, row)) for row in self.rows]
        widths = [max(map(width_of, column)) for column in zip(*head, *body)]
        numeric, lines = self._numeric(), []
        for cells in [*head, ["-" * width for width in widths], *body] if widths else []:
            gaps = [" " * (width - width_of(cell)) for cell, width in zip(cells, widths)]
            padded = [gap + cell if right else cell + gap for cell, gap, right in zip(cells, gaps, numeric)]
            lines.append("  ".join(padded).rstrip())
        return "\n".join([*lines, f"({self.summary})"])

    def html(self) -> str:
        def line(tag: str, values: Sequence[Any]) -> str:
            cells = (f'<{tag} style="text-align: {"right" if right else "left"}">{html.escape(cell_of(value))}</{tag}>'
                     for value, right in zip(values, numeric))
            return f"<tr>{''.join(cells)}</tr>"

        numeric = self._numeric()
        head, body = line("th", self.names) + line("td", self.types), "".join(line("td", row) for row in self.rows)
        # These classes keep a notebook from reading the text between dollar signs as a formula.
        return (f'<div class="tex2jax_ignore mathjax_ignore"><table><thead>{head}</thead><tbody>{body}</tbody></table>'
                f"<p>{html.escape(self.summary)}</p></div>")

    def _numeric(self) -> list[bool]:
        kinds = [{type(row[place]) for row in self.rows} - {type(None)} for place in range(len(self.names))]
        return [bool(found) and found <= {int, float, Decimal} for found in kinds]
