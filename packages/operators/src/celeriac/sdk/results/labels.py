"""Sends the true values of logged predictions."""

from __future__ import annotations

import csv
import io
import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypeAlias

from .. import frames
from ..display import notify
from ..errors import CeleriacError, Json
from ..transport import Transport, route

if TYPE_CHECKING:
    import pandas as pd

Labels: TypeAlias = "pd.DataFrame | pd.Series[Any] | Mapping[Any, Any] | str | os.PathLike[str]"


def send_labels(transport: Transport, name: str, labels: Labels, query: Json) -> Json:
    path = route("models", name, "labels")
    if isinstance(labels, str | os.PathLike):
        with open(labels, "rb") as file:
            receipt = transport.send("POST", path, file, query=query, is_repeatable=True)
    else:
        plain = {"delimiter": ",", "decimal": ".", "skip_rows": 0}
        receipt = transport.send("POST", path, _write_csv(labels), query=query | plain, is_repeatable=True)
    for warning in receipt["warnings"]:
        notify(f"warning: {warning}")
    return receipt


def _write_csv(labels: object) -> io.BytesIO:
    """Unlike Parquet, CSV takes a column of mixed types, so one wrong label does not hold back the others."""
    import pandas as pd

    if isinstance(labels, Mapping | pd.Series):
        labels = pd.DataFrame(list(labels.items()), columns=["key", "label"], dtype=object)
    if not isinstance(labels, pd.DataFrame):
        raise CeleriacError(f"labels are a file, a DataFrame, a Series or a dict, not this {type(labels).__name__}")
    flat, text = frames.flatten(labels), io.StringIO()
    csv.writer(text).writerows([list(flat.columns), *frames.to_cells(flat)])
    return io.BytesIO(text.getvalue().encode())
