"""Converts DataFrames to what the scheduler takes, and its tables back."""

from __future__ import annotations

import datetime
import decimal
import math
import sys
from collections import Counter
from dataclasses import dataclass, field
from typing import IO, TYPE_CHECKING

from .display import Card, Displayed, notify
from .errors import CeleriacError, Json

if TYPE_CHECKING:
    import pandas as pd
    import pyarrow as pa

Cell = str | int | float | bool | None


@dataclass(frozen=True, repr=False)
class Dataset(Displayed):
    """An uploaded table. Pass it to `Client.train`, or to an operator in a `@dag`."""

    id: int
    name: str
    rows: int | None
    columns: list[Json] = field(compare=False)

    def _describe(self) -> Card:
        card = Card(f"data set {self.id} ({self.name}): {self.rows} rows")
        return card.add_table(["column", "type", "missing"], [[c["name"], c["type"], c["nulls"]] for c in self.columns])


def flatten(frame: pd.DataFrame, *, index: bool = True) -> pd.DataFrame:
    """Moves the index into columns and makes all names strings. An unnamed index of integers only numbers the rows."""
    import pandas as pd

    if not isinstance(frame, pd.DataFrame):
        raise CeleriacError(f"expected a pandas DataFrame, got {type(frame).__name__}")
    if frame.columns.nlevels > 1:
        raise CeleriacError("the columns have several levels; flatten them, as in frame.columns.map('_'.join)")
    flat = frame.reset_index(drop=True).rename(columns=str)
    if repeated := [name for name, count in Counter(flat.columns).items() if count > 1]:
        raise CeleriacError(f"the DataFrame has several columns named {repeated[0]!r}; rename them")
    for level in reversed(range(frame.index.nlevels if index else 0)):
        values = frame.index.get_level_values(level)
        # Trainers know this name of pyarrow's, and do not take the column as a feature.
        name = f"__index_level_{level}__" if values.name is None else str(values.name)
        if name not in flat.columns:
            if values.name is not None or not pd.api.types.is_integer_dtype(values):
                flat.insert(0, name, values)
        elif not flat[name].equals(pd.Series(values)):
            raise CeleriacError(f"the index and a column are both named {name!r}, and they differ; rename one")
    return flat


def write_dataset(frame: pd.DataFrame, file: IO[bytes], *, index: bool = True) -> None:
    """Warns if the rows get new numbers, because the old ones may be ids."""
    import pandas as pd

    write_parquet(flatten(frame, index=index), file)
    is_dropped = frame.index.name is None and pd.api.types.is_integer_dtype(frame.index)
    if index and is_dropped and not frame.index.equals(pd.RangeIndex(len(frame))):
        notify(
            "warning: a data set does not keep an unnamed index of integers; "
            'keep it as a column with rename_axis("id"), or drop it with reset_index(drop=True)'
        )


def write_parquet(frame: pd.DataFrame, file: IO[bytes]) -> None:
    import pyarrow as pa
    import pyarrow.parquet as pq

    from ..dataframes.frame_codec import MASKED_ARRAYS

    table = pa.table({name: _to_arrow(name, frame[name]) for name in frame.columns})
    # pandas' own metadata tells a nullable column from one that it would read as floats.
    if nullable := [name for name in frame.columns if isinstance(frame[name].array, MASKED_ARRAYS)]:
        table = table.replace_schema_metadata(pa.Schema.from_pandas(frame[nullable], preserve_index=False).metadata)
    pq.write_table(table, file, compression="zstd")


def _to_arrow(name: str, column: pd.Series) -> pa.Array:
    import pandas as pd
    import pyarrow as pa

    if isinstance(column.dtype, pd.SparseDtype):
        column = column.sparse.to_dense()
    # Arrow would store periods as bare counts and intervals as structs.
    kind = column.dtype.categories.dtype if isinstance(column.dtype, pd.CategoricalDtype) else column.dtype
    if isinstance(kind, pd.PeriodDtype | pd.IntervalDtype):
        column = column.astype(object).map(str, na_action="ignore")
    try:
        array = pa.array(column, from_pandas=True)
    except (pa.ArrowException, OverflowError) as problem:
        advice = f"give it one type, as in frame[{name!r}].astype('string')"
        raise CeleriacError(f"the column {name!r} cannot be stored ({problem}); {advice}") from None
    if isinstance(array.type, pa.BaseExtensionType) and array.type.extension_name == "arrow.uuid":
        return pa.array(column.map(str, na_action="ignore"), pa.string(), from_pandas=True)
    return array


def to_pandas(table: pa.Table) -> pd.DataFrame:
    """Integers and booleans with missing values get pandas' nullable types, because floats would round large ids."""
    import pandas as pd
    import pyarrow as pa

    def convert(column: pa.ChunkedArray) -> pd.Series:
        if column.null_count and (pa.types.is_integer(column.type) or pa.types.is_boolean(column.type)):
            name = str(column.type).replace("uint", "UInt").replace("int", "Int").replace("bool", "boolean")
            return pd.Series(pd.api.types.pandas_dtype(name).__from_arrow__(column))
        return column.to_pandas(integer_object_nulls=pa.types.is_struct(column.type))

    return pd.DataFrame({name: convert(table[name]) for name in table.column_names}, copy=False)


def to_cells(frame: pd.DataFrame) -> list[list[Cell]]:
    """The rows as JSON values. Each column is converted alone, so that integers next to floats stay integers."""
    columns = [
        [None if is_missing else _to_cell(value) for value, is_missing in zip(c.tolist(), c.isna(), strict=True)]
        for _, c in frame.items()
    ]
    return [list(row) for row in zip(*columns, strict=True)]


def read_cell(value: object) -> Cell:
    """Converts one value as `to_cells` does, without pandas."""
    pd = sys.modules.get("pandas")
    if value is None or (pd is not None and (value is pd.NA or value is pd.NaT)):
        return None
    cell = _to_cell(value)
    return None if not isinstance(value, str) and cell in ("nan", "NaN") else cell


def _to_cell(value: object) -> Cell:
    if isinstance(value, str | int):
        return value
    if isinstance(value, float | decimal.Decimal):
        # JSON has no infinity. As text, it is refused by name if the model reads this column.
        return float(value) if math.isfinite(value) else str(value)
    if isinstance(value, datetime.date):
        return value.isoformat()
    np = sys.modules.get("numpy")
    if np is not None and isinstance(value, np.number | np.bool_) and np.isrealobj(value):
        return _to_cell(value.item())
    return str(value)
