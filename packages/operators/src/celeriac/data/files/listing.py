"""Finds the data files that a path, a folder or a glob stands for."""

from __future__ import annotations

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from typing import NamedTuple
from urllib.parse import unquote

from ...context import Context
from ...errors import EmptyInputFolder, InputFileMissing, InvalidInput, InvalidParams
from ...storage import uris
from ..permissions import is_in_store, name_read_param, readable
from . import buckets, file_system
from .file_system import Entry, display

WILDCARD = re.compile(r"[*?\[]")
HIDDEN = re.compile(r"(?i)^(\.|~\$|_[^=]*$|(thumbs\.db|desktop\.ini|lost\+found)$)")
# A download that is copied from Windows into WSL gets the side file `name:Zone.Identifier`.
TEMPORARY = re.compile(
    r"(?i)(~|\.(te?mp|part|partial|filepart|crdownload|inprogress|_copying_|crc)|_\$folder\$|[:\uf03a]zone\.identifier)$"
)
TABLE_LOGS = {"_delta_log": "Delta", ".hoodie": "Hudi"}


class DataFile(NamedTuple):
    """`name` is the path below the folder that was asked for. `entry` describes the file, not a link to it."""

    name: str
    entry: Entry


def find_files(ctx: Context, uri: str, *, with_markers: bool = False) -> tuple[str | None, list[DataFile]]:
    """The folder in which the search starts, or None for a single file, and the files in the order of their paths.

    `with_markers` lets a glob match empty files and names such as _SUCCESS. A folder still stands for its data files.
    """
    entry = file_system.describe(uri)
    if entry is not None and entry.kind == "file":
        return None, [DataFile(entry.name, entry)]
    if entry is not None and entry.kind == "other":
        raise InvalidInput(f"{uri} is neither a file nor a folder")
    # The part of the path that exists is taken literally, so names may contain brackets.
    base, pattern = uri, list[str]()
    while entry is None and WILDCARD.search(unquote(base)):
        name = base.rstrip("/").rpartition("/")[2]
        base, pattern = uris.parent(base), [unquote(name) if uris.is_encoded(uri) else name, *pattern]
        if uris.is_s3(base):
            readable(ctx, display(base))  # A listed root may have a wildcard's character in its name.
        entry = file_system.describe(base)
    if entry is None or entry.kind != "folder":
        missing = f"the folder {display(base)}" if pattern else f"the file {display(uri)}"
        raise InputFileMissing(f"{missing} does not exist", uri=uri)
    # A link such as `latest` must not double the rows of its target. The name without a link is kept.
    with_markers = with_markers and bool(pattern)
    matches = sorted(_walk(ctx, base, pattern or ["*"], (), {base}, with_markers))
    files = {match.entry.uri: match for match in matches}
    files |= {match.entry.uri: match for match in matches if match.entry.uri == uris.join(base, *match.names)}
    if not files:
        place = display(base)
        problem = f"no data file in {place} matches {'/'.join(pattern)}" if pattern else f"{place} has no data files"
        ignored = "hidden and temporary" if with_markers else "hidden, temporary and empty"
        raise EmptyInputFolder(f"{problem}; {ignored} files do not count", uri=uri)
    return base, [DataFile("/".join(names), found) for names, found in sorted(files.values())]


class _Match(NamedTuple):
    names: tuple[str, ...]
    entry: Entry


def _walk(
    ctx: Context, folder: str, pattern: list[str], above: tuple[str, ...], open_: set[str], with_markers: bool
) -> Iterator[_Match]:
    """A folder that matches the last part of the pattern is read whole. `open_` stops links that form a loop."""
    wanted, rest = pattern[0], pattern[1:]
    if wanted == "**" and rest:
        yield from _walk(ctx, folder, rest, above, open_, with_markers)
    entries = file_system.list_folder(folder)
    for entry in entries:
        if entry.name in TABLE_LOGS:
            kind = TABLE_LOGS[entry.name]
            raise InvalidInput(
                f"{display(folder)} is a {kind} table, whose files hold deleted rows too; export it first"
            )
        is_match = entry.name == wanted or fnmatchcase(entry.name, wanted)
        name = entry.name.lstrip("_") if with_markers and entry.kind == "file" else entry.name
        if not is_match or (_is_skipped(name, entry.kind) and not _is_skipped(wanted, entry.kind)):
            continue
        if (rest and entry.kind != "folder") or is_in_store(ctx, entry.uri):
            continue
        names = (*above, entry.name)
        if entry.is_link:
            entry = _follow_link(ctx, entry)
        if entry.kind == "folder" and entry.uri not in open_:
            is_globbed = wanted == "**" or bool(rest)
            below = pattern if wanted == "**" else rest or ["*"]
            yield from _walk(ctx, entry.uri, below, names, open_ | {entry.uri}, with_markers and is_globbed)
        elif entry.kind == "file" and (entry.size or with_markers):
            yield _Match(names, entry)
        elif entry.kind == "file":
            ctx.warn("empty_file", f"{'/'.join(names)} is empty and was skipped.")
    # This comes last, to notice a write that began while the subfolders were listed.
    if uris.is_s3(folder) and any(entry.name in ("_SUCCESS", buckets.WRITING_MARKER) for entry in entries):
        buckets.require_complete(folder)
    elif any(entry.name == buckets.WRITING_MARKER for entry in entries):
        raise buckets.refuse_incomplete(folder)


def _is_skipped(name: str, kind: str) -> bool:
    is_partition = kind == "folder" and "=" in name
    return bool(HIDDEN.search(name) or (not is_partition and TEMPORARY.search(name)))


def _follow_link(ctx: Context, link: Entry) -> Entry:
    if link.kind == "other":
        raise InvalidInput(f"the link {link.uri} leads to neither a file nor a folder")
    try:
        return link._replace(uri=readable(ctx, link.uri))
    except InvalidParams:
        message = f"the link {link.uri} leads outside the artifact root and the directories in CELERIAC_READ_ROOTS"
        raise ctx.invalid(name_read_param(ctx), message) from None
