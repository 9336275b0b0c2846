"""Writes the Parquet file of a view, for readers that need a file."""

from __future__ import annotations

import itertools
import re
import uuid
from collections.abc import Iterable
from contextlib import suppress

import pyarrow as pa

from ..storage import local_copies, storage, uris
from ..tabular.parquet_writer import open_writer
from ..tabular.row_groups import regroup

# The name of every temporary file in the store. Backups and partial runs leave these out.
DRAFT_NAME = re.compile(r"\.[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def write_view_file(place: str, target: str, schema: pa.Schema, batches: Iterable[pa.Table]) -> None:
    """The file appears whole or not at all. Processes that race write equal files, so any of them may win."""
    groups = regroup(batches)
    first = next(groups)
    # An upload to S3 is visible only when it is complete.
    draft = target if uris.is_s3(target) else uris.join(place, f".{uuid.uuid4()}")
    try:
        with (
            local_copies.skip_writes(),
            storage.open_hashed(draft) as file,
            open_writer(file, schema, first) as writer,
        ):
            for group in itertools.chain([first], groups):
                writer.write_table(group)
        if draft != target:
            storage.move(draft, target)
            _remove_drafts(place)
    except FileNotFoundError:
        if not storage.exists(target):  # Otherwise the winner of a race has removed this draft.
            raise
    finally:
        if draft != target:
            with suppress(OSError):
                storage.remove(draft)


def _remove_drafts(place: str) -> None:
    """A process that was killed leaves its draft, which may be as large as the table."""
    with suppress(OSError):
        for name in filter(DRAFT_NAME.fullmatch, storage.list_files(place)):
            storage.remove(uris.join(place, name))
