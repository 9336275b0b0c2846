"""Tells the format of a file from its name and its first bytes."""

from __future__ import annotations

import re
from pathlib import PurePosixPath

from ...errors import InvalidInput
from ...tabular.reading import marked_encoding

SUFFIXES = {
    ".csv": "csv",
    ".tsv": "csv",
    ".parquet": "parquet",
    ".pq": "parquet",
    ".jsonl": "jsonl",
    ".ndjson": "jsonl",
}
PROBE_BYTES = 1024
UPLOAD = "upload it as a data set"
UNREADABLE = {
    b"PK\x03\x04": f"a zip archive or an xlsx workbook; {UPLOAD}",
    b"\xd0\xcf\x11\xe0": "an xls workbook; save it as CSV",
    b"\x1f\x8b": "packed with gzip twice; unpack it",
    b"\x28\xb5\x2f\xfd": "packed with zstd; unpack it, or use gzip",
    b"\xfd7zXZ": "packed with xz; unpack it, or use gzip",
    b"%PDF-": "a PDF document",
    b"7z\xbc\xaf\x27\x1c": "a 7z archive; unpack it",
    b"Rar!\x1a\x07": "a RAR archive; unpack it",
    b"ARROW1\0": "an Arrow or Feather file; save it as Parquet",
    b"SQLite format 3\0": "an SQLite database; read it with read_sql",
    b"version https://git-lfs": "a Git LFS pointer, not the data; run git lfs pull",
}
WEB_PAGE = re.compile(
    r"(?i)\s*<(!doctype\s|!--|\?xml\s|(html|head|body|title|h[1-3]|script|meta|div|center|table|pre|br|b|p)[\s/>])"
)


def find_suffix(name: str) -> str:
    """The suffix before any `.gz`, in lower case."""
    return PurePosixPath(name.lower().removesuffix(".gz")).suffix


def detect_format(name: str, head: bytes, declared: str) -> str:
    """csv, parquet or jsonl. `head` is the start of the unpacked content, and `declared` the parameter `format`."""
    text = head.decode(marked_encoding(head), "ignore")
    if WEB_PAGE.match(text):
        raise InvalidInput("the content is an HTML or XML page, such as a login or error page, and not a table")
    if declared != "auto":
        return declared
    for magic, what in UNREADABLE.items():
        if head.startswith(magic):
            raise InvalidInput(f"the file is {what}")
    if head.startswith(b"PAR1\x15"):
        return "parquet"
    named = SUFFIXES.get(find_suffix(name))
    if not re.match(r'\s*(\{\s*["}]|\[\s*([{\[]|\]\s*\Z))', text):
        return named or "csv"
    if named not in (None, "jsonl"):
        raise InvalidInput(f"the content is JSON, although the name says {named}; if that is right, set format: jsonl")
    return "jsonl"
