"""Finds from the first records which cells are the table, and how it writes numbers. Twin of `csv/find-layout.ts`."""

from __future__ import annotations

import itertools
import re
import unicodedata
from collections.abc import Iterable
from typing import NamedTuple

from ...errors import InvalidInput
from ...tabular.reading import OUTER_BLANKS, CsvOptions
from .cell_forms import find_form
from .dialect import YEAR, Dialect
from .doubts import Doubt, show
from .notation import Notation, find_decimal_sign, find_notations
from .records import Record, is_blank

SAMPLE_ROWS = 1_000
SAMPLE_CHARACTERS = 131_072
LEAST_RECORDS = 5  # The longest header.
_NUMBER = re.compile(r"[+-]?[0-9.,]+")


class Layout(NamedTuple):
    last_header_line: int  # The line on which the last row of the header starts; 0 without a header.
    given: list[str]  # The names as the header has them, which may be empty or repeated.
    names: list[str]
    positions: list[int]  # Where each column stands in a record. Those with neither a name nor values are left out.
    width: int  # The most cells that a record may have: more than the header if every row ends in a delimiter.
    header_width: int
    notation: Notation
    is_sign_open: bool  # The file may have decimal commas, but its first rows do not say.
    doubts: list[Doubt]


def find_layout(records: Iterable[Record], dialect: Dialect, options: CsvOptions) -> Layout:
    sample = _take_sample(records)
    if not sample:
        skipped = dialect.skip_rows
        raise InvalidInput(f"the file has nothing below line {skipped}" if skipped else "the file is empty")
    header_rows = sample[: options.header_rows or 1] if options.header else []
    rows = [record.cells for record in sample[len(header_rows) :] if not all(map(is_blank, record.cells))]
    header = _join_header_rows(header_rows) or [f"c{at}" for at in range(len(sample[0].cells))]
    columns = [*itertools.zip_longest(header, *rows, fillvalue="")][: len(header)]
    positions = [at for at, cells in enumerate(columns) if not all(map(is_blank, cells))]
    if not positions:
        raise InvalidInput("the file is empty" if not rows else "the first line has no names; set skip_rows")
    given = [header[at] for at in positions]
    # The column of row numbers that pandas and R write has no name.
    usual = ["c0", *given[1:]] if given[0] == "" and len(given) > 1 else given
    names = _make_unique(usual)
    renamed = [name for at, name in enumerate(names) if name != usual[at]]
    texts = [[cell.strip() for cell in columns[at][1:]] for at in positions]
    doubts = []
    if options.header and options.header_rows is None and (label := _find_second_header(texts, options, renamed)):
        line = sample[0].line
        message = f"the row below the header was read as data, but {show(label)} looks like a part of the header"
        both = {"header_rows": 2} | ({"skip_rows": line - 1} if line > 1 else {})
        doubts.append(Doubt("second_header", message, [both, {"skip_rows": line}]))
    if renamed:
        listed = ", ".join(map(show, renamed[:20]))
        doubts.append(Doubt("renamed_columns", f"columns with an empty or repeated name were named {listed}"))
    width = max(len(header), min(map(len, rows), default=0))
    signs = _find_signs(texts, dialect, options)
    notation = Notation(*signs or (".", None), options.date_format)
    last_line = header_rows[-1].line if header_rows else 0
    return Layout(last_line, given, names, positions, width, len(header), notation, signs is None, doubts)


def _take_sample(records: Iterable[Record]) -> list[Record]:
    sample: list[Record] = []
    characters = 0
    for record in records:
        characters += sum(map(len, record.cells)) + (len(sample[0].cells) if sample else 0)
        sample.append(record)
        if len(sample) > SAMPLE_ROWS or (characters > SAMPLE_CHARACTERS and len(sample) > LEAST_RECORDS):
            break
    return sample


def _join_header_rows(rows: list[Record]) -> list[str]:
    """Joins names as in `sales_2025`. A merged cell has its text in the first of its columns only."""
    names: list[str] = []
    previous: list[str] = []
    for cells in itertools.zip_longest(*(row.cells for row in rows), fillvalue=""):
        parts = [OUTER_BLANKS.sub("", cell) for cell in cells]
        first = next((at for at, part in enumerate(parts) if part), 0)
        previous = previous[:first] + parts[first:]
        names.append("_".join(filter(None, previous)))
    return names


def _make_unique(names: list[str]) -> list[str]:
    """Names an unnamed column by its position (`c2`), and numbers the repetitions of a name (`a`, `a_2`)."""
    taken, result = set(names), []
    numbers: dict[str, int] = {}
    for at, name in enumerate(names):
        unique = base = name or f"c{at}"
        number = numbers.get(base, 1)
        if not name or name in numbers:
            while unique in taken:
                number += 1
                unique = f"{base}_{number}"
        if name:
            numbers[name] = number
        taken.add(unique)
        result.append(unique)
    return result


def _find_second_header(columns: list[list[str]], options: CsvOptions, renamed: list[str]) -> str | None:
    """Finds words above columns of numbers, such as a row of units. Below merged cells, years count as words."""
    tokens, tops = {"", *options.null_tokens}, []
    for top, *below in filter(None, columns):
        if top not in tokens and (values := set(below) - tokens) and all(map(_NUMBER.fullmatch, values)):
            tops.append(top)

    def is_label(cell: str) -> bool:
        has_word = any(mark.isalpha() or mark in "%°" or unicodedata.category(mark) == "Sc" for mark in cell)
        return (has_word and find_form(cell) == "text") or bool(renamed and YEAR.fullmatch(cell))

    is_sparse = sum(cells[:1] == [""] for cells in columns) * 2 >= len(columns)
    return tops[0] if len(tops) >= (1 if renamed or is_sparse else 2) and all(map(is_label, tops)) else None


def _find_signs(columns: list[list[str]], dialect: Dialect, options: CsvOptions) -> tuple[str, str | None] | None:
    """A decimal comma is assumed only beside semicolons, if no column speaks against it. None if no column says."""
    decimal = find_decimal_sign(options.decimal, options.thousands)
    if options.thousands is not None:
        return decimal, options.thousands
    if decimal == "." and (options.decimal == "." or dialect.delimiter != ";"):
        return ".", None
    votes, separators = set[str](), set[object]()
    for column in columns:
        cells = [cell for cell in set(column) if re.search("[0-9]", cell) and find_form(cell) != "integer"]
        if len(notations := find_notations(cells)) == 1:
            separators.add(notations[0].thousands)
            votes.update(notations[0].decimal for cell in cells if notations[0].decimal in cell)
    if decimal == "." and votes != {","}:
        return (".", None) if votes else None
    return ",", " " if " " in separators else "."
