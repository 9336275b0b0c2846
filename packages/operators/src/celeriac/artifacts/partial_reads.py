"""Reads of some columns or rows of a table, so that an operator does not hold it beside what it makes of it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput, OperatorError
from ..runtime.parallel import map_ahead
from ..tabular.columns import matrix, require
from ..tabular.features import Describe, Feature, feature_matrix, plain_feature
from .tables import TableArtifact

# Every read parses the file's footer, so a wide table is not read one column at a time.
GROUP_CELLS = 4_000_000
READ_ROWS = 65_536


def column_groups(source: TableArtifact, names: Sequence[str]) -> Iterator[pa.Table]:
    """The named columns in order, a few at a time."""
    step = max(1, GROUP_CELLS // max(1, source.rows))
    for start in range(0, len(names), step):
        yield source.read(names[start : start + step])


def row_batches(source: TableArtifact, names: list[str], rows: int) -> Iterator[pa.Table]:
    """The named columns, `rows` rows at a time. Only the last batch is shorter, however the files divide the rows."""
    return source.batches(names, rows)


def read_features(source: TableArtifact, names: Sequence[str], describe: Describe) -> tuple[list[Feature], np.ndarray]:
    """The features as `describe` sees the columns, and their matrix. Raises InvalidInput."""
    require(source.schema.empty_table(), names, "feature")
    x = np.empty((source.rows, len(names)))
    if describe is plain_feature and x.size > GROUP_CELLS:
        # An error would count rows within its batch. The columns below raise it with the numbers of the whole table.
        with suppress(InvalidInput):
            return _fill_by_rows(source, names, x), x
    features: list[Feature] = []
    for group in column_groups(source, names):
        described = list(map(describe, group.column_names, group.columns))
        x[:, len(features) : len(features) + len(described)] = feature_matrix(group, described)
        features += described
    return features, x


def _fill_by_rows(source: TableArtifact, names: Sequence[str], x: np.ndarray) -> list[Feature]:
    """Plain features need no look at a whole column, so one pass fills the matrix in the order of its memory."""
    start = 0

    def place_batches() -> Iterator[tuple[pa.Table, np.ndarray]]:
        nonlocal start
        for batch in source.batches(list(dict.fromkeys(names))):
            yield batch, x[start : start + batch.num_rows]
            start += batch.num_rows

    for _ in map_ahead(lambda placed: matrix(placed[0], names, out=placed[1]), place_batches()):
        pass
    if start != len(x):
        raise OperatorError(f"{source.uri} has {start} rows, and its sidecar says {len(x)}")
    shape = source.schema.empty_table()
    return [plain_feature(name, shape.column(name)) for name in names]
