"""Picks the rows of a table out of blocks of CSV: without header, footer, empty rows and margins.

Twin of `csv/table-rows.ts`. Arrow parses a regular block as it stands. Any other block is first rewritten, record by
record, into a regular one, so only that slower path decides anything.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterable, Iterator
from functools import cached_property

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.csv as pacsv

from ...errors import InvalidInput
from ...tabular.reading import CsvOptions
from .dialect import Dialect
from .doubts import Doubt, show
from .layout import Layout
from .records import Record, is_blank, map_escapes, split_records
from .text_blocks import count_lines

_TOTAL = re.compile(r"(?i)(?:(?:grand )?totals?|sum|summe|gesamt|合计|总计):?")
_BLANKS = r"\s\p{Z}\x0b\x1a\x1c-\x1f\x{85}\x{feff}"


class Block:
    """Regular CSV without a header. `lines` has the line of each row, or else the number of lines before the block."""

    def __init__(self, content: bytes, dialect: Dialect, width: int, lines: list[int] | int) -> None:
        self.content, self._dialect, self._width, self._lines = content, dialect, width, lines
        self._records: Iterator[Record] | None = None
        self._found: list[int] = []
        self.cells: list[pa.ChunkedArray] = []

    def parse(self, null_tokens: Iterable[str]) -> None:
        """Sets `cells`, in which unquoted tokens are missing. Raises ArrowInvalid if a row has another width."""
        self.cells = self._parse(self.content, list(null_tokens))

    def is_empty_at(self, position: int) -> bool:
        texts = [*self.cells[position].chunks, *self.unquoted[position].chunks]
        return not pc.max(pc.binary_length(pa.chunked_array(texts))).as_py()

    def select(self, positions: list[int]) -> None:
        self.cells, self.unquoted = [self.cells[at] for at in positions], [self.unquoted[at] for at in positions]

    @cached_property
    def unquoted(self) -> list[pa.ChunkedArray]:
        """The cells as they were written, but with the quoted ones emptied."""
        content, quote = self.content, self._dialect.quote
        if quote is not None and quote.encode() in content:
            mark = _escape(quote)
            quoted = rf"(^|[{_escape(self._dialect.delimiter)}\r\n])(?:{mark}[^{mark}]*{mark})+"
            emptied = pc.replace_substring_regex(_as_array(content), quoted, r"\1" + 2 * quote.replace("\\", r"\\"))
            content = emptied.cast(pa.binary())[0].as_py()
        return self._parse(content, [])

    def find_line(self, row: int) -> int:
        if isinstance(self._lines, list):
            return self._lines[row]
        if self._has_one_line_each:
            return self._lines + row + 1
        self._records = self._records or split_records(self.content.decode(), self._dialect, self._lines)
        while len(self._found) <= row:
            self._found.append(next(self._records).line)
        return self._found[row]

    @cached_property
    def _has_one_line_each(self) -> bool:
        return count_lines(self.content) == len(self.cells[0])

    def _parse(self, content: bytes, null_tokens: list[str]) -> list[pa.ChunkedArray]:
        names, (delimiter, quote, _) = [f"f{at}" for at in range(self._width)], self._dialect
        table = pacsv.read_csv(
            pa.BufferReader(b"\n" + content),  # Arrow would drop a U+FEFF that starts the first cell.
            pacsv.ReadOptions(use_threads=False, column_names=names, block_size=len(content) + 2),
            pacsv.ParseOptions(delimiter=delimiter, quote_char=quote or False, newlines_in_values=quote is not None),
            pacsv.ConvertOptions(
                column_types=dict.fromkeys(names, pa.string()),
                null_values=null_tokens,
                strings_can_be_null=True,
                quoted_strings_can_be_null=False,
                check_utf8=False,
            ),
        )
        return list(table.columns)


class TableRows:
    """One pass over a file. It notes what gives rise to doubts."""

    def __init__(self, dialect: Dialect, layout: Layout, options: CsvOptions) -> None:
        self._dialect, self._layout, self._options = dialect, layout, options
        self._escapes = map_escapes(dialect) if options.escape == "backslash" else {}
        self._skips_empty_rows = options.empty_rows != "keep" and len(layout.names) > 1
        self._footer: deque[Record] = deque()
        self._empty_rows = 0
        self._bare_quote: Record | None = None
        self._last_row: list[str] = []

    def read(self, blocks: Iterable[tuple[int, bytes]]) -> Iterator[Block]:
        """Takes blocks with the number of lines before each. A block's `cells` has one array for each column."""
        last: Block | None = None
        for lines, content in blocks:
            if (nul := content.find(b"\0")) >= 0:
                line = lines + count_lines(content[:nul]) + 1
                advice = "UTF-16 without a byte order mark needs encoding: utf-16le; otherwise this is not a text file"
                raise InvalidInput(f"line {line}: the file contains a NUL byte; {advice}", line=line)
            before, rows = self._drop_header(lines, content)
            block = self._take_regular(before, rows) or self._rewrite(before, rows)
            if block is not None and len(block.cells[0]):
                for character, stand_in in self._escapes.items():
                    block.cells = [pc.replace_substring(cells, stand_in, character) for cells in block.cells]
                yield (last := block)
        if last is not None:
            self._last_row = [cells[-1].as_py() or last.unquoted[at][-1].as_py() for at, cells in enumerate(last.cells)]

    @property
    def has_skipped_rows(self) -> bool:
        return self._empty_rows > 0

    def list_quote_doubts(self) -> list[Doubt]:
        if (record := self._bare_quote) is None:
            return []
        return [
            Doubt("bare_quote", f"the quote in {show(record.bare_quote or '')} on line {record.line} was read as text")
        ]

    def list_empty_row_doubts(self) -> list[Doubt]:
        if self._options.empty_rows is not None or not self._empty_rows:
            return []
        choices = [{"empty_rows": "skip"}, {"empty_rows": "keep"}]
        return [Doubt("empty_rows", f"empty rows were skipped: {self._empty_rows}", choices)]

    def list_total_doubts(self) -> list[Doubt]:
        label = next((cell.strip() for cell in self._last_row if not is_blank(cell)), "")
        if self._options.skip_footer is not None or not _TOTAL.fullmatch(label):
            return []
        return [
            Doubt("total_row", f"the last row was read as data, but begins with {show(label)}", [{"skip_footer": 1}])
        ]

    def _drop_header(self, lines: int, content: bytes) -> tuple[int, bytes]:
        if lines >= self._layout.last_header_line:
            return lines, content
        text = content.decode()
        for record in split_records(text, self._dialect, lines):
            if record.line > self._layout.last_header_line:
                return record.line - 1, text[record.start :].encode()
            self._note_bare_quote(record)
        return lines, b""

    def _take_regular(self, lines: int, content: bytes) -> Block | None:
        """None unless each record is a row as it stands."""
        options, (delimiter, quote, _), layout = self._options, self._dialect, self._layout
        if options.skip_footer or options.trim or not content.strip(b"\r\n"):
            return None
        text, ends, mark = _as_array(content), rf"{_escape(delimiter)}\r\n", _escape(quote or "")
        if quote is not None and quote.encode() in content:
            cell = f"(?:{mark}[^{mark}]*{mark})+|[^{mark}{ends}]*"
            if not pc.match_substring_regex(text, f"^(?:(?:{cell})[{ends}])*$")[0].as_py():
                cell += f"|[^{mark}{ends}]*[^{_BLANKS}{mark}{ends}][^{ends}]*"  # A bare quote, as in 12" pipe.
                if not pc.match_substring_regex(text, f"^(?:(?:{cell})[{ends}])*$")[0].as_py():
                    return None
                records = split_records(content.decode(), self._dialect, lines)
                self._bare_quote = self._bare_quote or next(each for each in records if each.bare_quote)
        empty_row = rf"(?:^|[\r\n])[{_BLANKS}{mark}]*{_escape(delimiter)}[{_BLANKS}{mark}{ends}]*[\r\n]"
        if self._skips_empty_rows and pc.match_substring_regex(text, empty_row)[0].as_py():
            return None
        block = Block(content, self._dialect, layout.width, lines)
        try:
            block.parse(options.null_tokens)
        except pa.ArrowInvalid:
            return None
        if not all(map(block.is_empty_at, self._margins)):
            return None
        if self._margins:
            block.select(layout.positions)
        return block

    def _rewrite(self, lines: int, content: bytes) -> Block | None:
        records = list(self._pick(split_records(content.decode(), self._dialect, lines)))
        if not records:
            return None
        width = len(self._layout.names)
        # A further, empty column keeps a row of one empty cell from becoming an empty line.
        text = "".join(f"{self._format_row(record)}{self._dialect.delimiter}\n" for record in records)
        block = Block(text.encode(), self._dialect, width + 1, [record.line for record in records])
        block.parse(self._options.null_tokens)
        del block.cells[width:]
        return block

    def _pick(self, records: Iterable[Record]) -> Iterator[Record]:
        for record in records:
            self._note_bare_quote(record)
            if self._skips_empty_rows and all(map(is_blank, record.cells)):
                self._empty_rows += len(record.cells) > 1
                continue
            self._footer.append(record)
            if len(self._footer) > (self._options.skip_footer or 0):
                yield self._footer.popleft()

    def _note_bare_quote(self, record: Record) -> None:
        if record.bare_quote is not None and self._bare_quote is None:
            self._bare_quote = record

    def _format_row(self, record: Record) -> str:
        cells, layout = record.cells, self._layout
        if self._options.trim:
            cells = [cell if at in record.quoted else cell.strip() for at, cell in enumerate(cells)]
        if (record.quoted or record.bare_quote) and (quote := self._dialect.quote):
            cells = [
                quote + cell.replace(quote, quote * 2) + quote if at in record.quoted or quote in cell else cell
                for at, cell in enumerate(cells)
            ]
        if not len(cells) == layout.width == len(layout.names):
            self._check_width(record)
            cells = [cells[at] if at < len(cells) else "" for at in layout.positions]
        return self._dialect.delimiter.join(cells)

    def _check_width(self, record: Record) -> None:
        cells, line, layout = record.cells, record.line, self._layout
        end = layout.positions[-1] + 1
        stray = next((at for at in self._margins if at < len(cells) and not is_blank(cells[at])), -1)
        problem = f"line {line}: {len(cells)} fields where the first line has {layout.header_width}"
        if len(cells) < end and self._options.short_rows != "fill":
            raise InvalidInput(f"{problem}; if no delimiter is missing, set short_rows: fill", line=line)
        if len(cells) > layout.width or stray >= layout.header_width:
            advice = f"a cell that contains {show(self._dialect.delimiter)} must be in quotes"
            raise InvalidInput(
                f"{problem}; the first extra one is {show(cells[layout.header_width])}, and {advice}", line=line
            )
        if stray >= 0:
            problem = f"line {line}: {show(cells[stray])} is in column {stray + 1}, which has no name"
            raise InvalidInput(f"{problem}; name the column, or set header: false and skip_rows: 1", line=line)

    @cached_property
    def _margins(self) -> list[int]:
        return sorted(set(range(self._layout.width)).difference(self._layout.positions))


def _escape(character: str) -> str:
    return "".join(rf"\x{{{ord(each):x}}}" for each in character)


def _as_array(content: bytes) -> pa.Array:
    """One long string, without a copy. Arrow's regular expressions are several times as fast as Python's."""
    offsets = pa.array([0, len(content)], pa.int32()).buffers()[1]
    return pa.Array.from_buffers(pa.string(), 1, [None, offsets, pa.py_buffer(content)])
