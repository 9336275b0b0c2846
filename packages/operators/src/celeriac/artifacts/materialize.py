"""Writes the Parquet file of a view, for readers that need a file."""

from __future__ import annotations

import itertools
import secrets
from contextlib import suppress

from . import local_copies, references, storage, uris
from .parquet_writer import open_writer
from .row_groups import regroup
from .tables import SIDECAR_FILE, TABLE_FILE, TableArtifact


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
    draft = target if uris.is_s3(target) else uris.join(view.uri, f"_draft-{secrets.token_hex(8)}")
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
    finally:
        if draft != target:
            with suppress(OSError):
                storage.remove(draft)
    return target
