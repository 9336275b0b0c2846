"""A script learns from the types that it finds in a CSV file, but its model is served those of the table."""

from __future__ import annotations

import io

import pandas as pd
import pyarrow as pa

from ..context import Context


def warn_of_lost_types(ctx: Context, port: int, rows: pa.Table, features: list[str]) -> None:
    """`rows` is a sample of the input `port`."""
    declared = ctx.ports("inputs")[port]
    frame = rows.select([name for name in features if name in rows.column_names]).to_pandas()
    if frame.empty or declared.get("path", "").endswith(".parquet"):
        return
    read = pd.read_csv(io.StringIO(frame.to_csv(index=False)), low_memory=False)
    changed = [name for index, name in enumerate(frame) if _describe(frame[name]) != _describe(read.iloc[:, index])]
    if changed:
        ctx.warn(
            "csv_types",
            f"pandas reads {', '.join(changed[:10])} from CSV with other types or gaps than the model gets when it "
            f'predicts; give the input "{declared["name"]}" a path that ends with .parquet, or cast them first',
        )


def _describe(column: pd.Series) -> tuple[bool, int]:
    """Codes such as 007 become numbers, dates become text, and the text NA becomes a gap."""
    return any(isinstance(cell, str) for cell in column), int(column.count())
