"""Cuts a text file into blocks of whole records, in UTF-8.

Arrow's streaming CSV reader queues many blocks ahead, and cannot say on which line a cell is.
"""

from __future__ import annotations

import codecs
import itertools
import re
from collections.abc import Callable, Iterator

from ...errors import InvalidInput, InvalidParams
from ...runtime.compat import compile_possessive
from ...tabular.reading import MAX_RECORD_BYTES, marked_encoding
from .records import QUOTE_ADVICE

BLOCK_BYTES = 4 << 20
_LINE_BREAK = re.compile(rb"\r?\n|\r(?=[^\n])")  # A final carriage return may be the first half of one.


def decode(read: Callable[[int], bytes], encoding: str | None) -> Iterator[bytes]:
    """The content in UTF-8 without a byte order mark, in pieces of any length."""
    content = read(BLOCK_BYTES)
    marked = marked_encoding(content)
    # A byte order mark is surer than the option. That of UTF-32 starts like that of UTF-16.
    if encoding is None or (marked != "utf-8" and not content.startswith(codecs.BOM_UTF32_LE)):
        encoding = marked
    try:
        b"a".decode(encoding, "ignore")  # Refuses codecs that are not for text, such as zlib.
        decoder = codecs.getincrementaldecoder(encoding)()
    except LookupError as problem:
        raise InvalidParams(f'encoding: "{encoding}" is not a known encoding') from problem
    line, mark = 1, "\ufeff"
    while True:
        try:
            text = decoder.decode(content, final=not content).removeprefix(mark)
        except UnicodeDecodeError as problem:
            line += problem.object.count(b"\n", 0, problem.start)
            byte = f"byte 0x{problem.object[problem.start]:02x}"
            message = f"line {line}: {byte} is not {encoding}; name the file's encoding (gb18030, latin-1, …)"
            raise InvalidInput(message, line=line) from problem
        except UnicodeError as problem:
            raise InvalidInput(f"the file is not {encoding}: {problem}") from problem
        if not content:
            return
        yield text.encode()
        line, mark, content = line + text.count("\n"), "", read(BLOCK_BYTES)


def peek(pieces: Iterator[bytes], size: int) -> tuple[bytes, Iterator[bytes]]:
    """The first `size` bytes, and the pieces from their start."""
    seen, length = [], 0
    while length < size and (piece := next(pieces, None)) is not None:
        seen.append(piece)
        length += len(piece)
    return b"".join(seen)[:size], itertools.chain(seen, pieces)


def skip_lines(pieces: Iterator[bytes], count: int) -> Iterator[bytes]:
    rest = b""
    while count and (piece := next(pieces, None)) is not None:
        rest, start = rest[-1:] + piece, 0
        while count and (found := _LINE_BREAK.search(rest, start)):
            start, count = found.end(), count - 1
        rest = rest[start:]
    if not count:
        yield rest
        yield from pieces


def count_lines(content: bytes) -> int:
    returns = content.count(b"\r")
    return content.count(b"\n") + (returns and returns - content.count(b"\r\n"))


def cut_blocks(
    pieces: Iterator[bytes], delimiter: str = ",", quote: str | None = None, lines: int = 0
) -> Iterator[tuple[int, bytes]]:
    """Each block, with the number of lines before it. `lines` is that number for the first block."""
    rest = b""
    for piece in pieces:
        rest += piece
        # A final carriage return may be the first half of a line break.
        end = _find_last_record_end(rest, len(rest) - rest.endswith(b"\r"), delimiter, quote)
        block, rest = rest[:end], rest[end:]
        if block:
            yield lines, block
            lines += count_lines(block)
        if len(rest) > MAX_RECORD_BYTES:
            raise InvalidInput(f"line {lines + 1}: the row is over 16 MiB long, or a quote is never closed")
    if _find_open_quote(rest, len(rest), delimiter, quote) is not None:
        problem = f"line {lines + 1}: a quote is never closed; if the file is not cut off, {QUOTE_ADVICE}"
        raise InvalidInput(problem, line=lines + 1)
    if rest:
        yield lines, rest + b"\n"


def _find_last_record_end(content: bytes, end: int, delimiter: str, quote: str | None) -> int:
    end = max(content.rfind(b"\n", 0, end), content.rfind(b"\r", 0, end)) + 1
    if _find_open_quote(content, end, delimiter, quote) is None:
        return end
    records = rb"(?:(?:%b)*+[\r\n])*+" % _cell_part(delimiter, quote or "", rb"\r\n")
    return _match_end(records, content, end)


def _find_open_quote(content: bytes, end: int, delimiter: str, quote: str | None) -> int | None:
    if quote is None or quote.encode() not in content:
        return None
    reached = _match_end(rb"(?:%b)*+" % _cell_part(delimiter, quote, b""), content, end)
    return reached if reached < end else None


def _cell_part(delimiter: str, quote: str, stops: bytes) -> bytes:
    """As in Arrow, a quote opens only at the start of a cell. The one in `12" pipe` is text."""
    marks = {b"d": re.escape(delimiter.encode()), b"q": re.escape(quote.encode()), b"s": stops}
    return rb"[^%(q)b%(s)b]++|(?<=[^%(d)b\r\n])%(q)b|%(q)b(?:[^%(q)b]++|%(q)b%(q)b)*+%(q)b" % marks


def _match_end(pattern: bytes, content: bytes, end: int) -> int:
    found = compile_possessive(pattern).match(content, 0, end)
    return found.end() if found else 0
