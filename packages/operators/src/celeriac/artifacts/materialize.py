"""Writes the Parquet file of a view, for readers that need a file."""

from __future__ import annotations

import itertools
import re
import uuid
from contextlib import suppress

from . import local_copies, references, storage, uris
from .parquet_writer import open_writer
from .row_groups import regroup
from .tables import SIDECAR_FILE, TABLE_FILE, TableArtifact

# The name of every temporary file in the store. Backups and partial runs leave these out.
DRAFT_NAME = re.compile(r"\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def materialize(uri: str) -> list[str]:
    """The URIs of the Parquet files of a committed table. A view gets its file now, unless it has one."""
    return TableArtifact(uri).parts


def materialize_staged(place: str) -> None:
    """As `materialize`, for a view that is not committed yet."""
    ensure_file(TableArtifact(place, references.read_json(uris.join(place, SIDECAR_FILE))))


def ensure_file(view: TableArtifact) -> str:
    """The file appears whole or not at all. Processes that race write equal files, so any of them may win."""
    target = uris.join(view.uri, TABLE_FILE)
    if storage.exists(target):
        return target
    # A subclass may hide rows from its operator, and those belong in the file.
    whole = TableArtifact(view.uri, view.sidecar)
    groups = regroup(whole.batches())
    first = next(groups)
    # An upload to S3 is visible only when it is complete.
    draft = target if uris.is_s3(target) else uris.join(view.uri, f".{uuid.uuid4()}")
    try:
        with (
            local_copies.skip_writes(),
            storage.open_hashed(draft) as file,
            open_writer(file, whole.schema, first) as writer,
        ):
            for group in itertools.chain([first], groups):
                writer.write_table(group)
        if draft != target:
            storage.move(draft, target)
            _remove_drafts(view.uri)
    except FileNotFoundError:
        if not storage.exists(target):  # Otherwise the winner of a race has removed this draft.
            raise
    finally:
        if draft != target:
            with suppress(OSError):
                storage.remove(draft)
    return target


def _remove_drafts(place: str) -> None:
    """A process that was killed leaves its draft, which may be as large as the table."""
    with suppress(OSError):
        for name in filter(DRAFT_NAME.fullmatch, storage.list_files(place)):
            storage.remove(uris.join(place, name))
