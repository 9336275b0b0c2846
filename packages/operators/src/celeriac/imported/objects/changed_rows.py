"""Finds a feature that a trainer has changed, from the tables that it had when it returned its model."""

from __future__ import annotations

import contextlib
import math
import warnings
from collections.abc import Mapping
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from .calling import ask_frame, build_input
from .changed_features import Doubt
from .description import Examined, spread
from .features import MOVE_IT, quote
from .task import unwrap_cells


def compare_variables(model: Any, examined: Examined, variables: Mapping[str, Any]) -> Doubt | None:
    """A model was fitted on a changed table if it answers that table's rows better than the same rows unchanged."""
    offer, layout, target = examined.offer, examined.description["layout"], examined.description["target"]
    if offer.port is None or target not in offer.columns:
        return None
    for name, frame in variables.items():
        if isinstance(frame, pd.DataFrame) and set(layout["features"]).issubset(frame.columns):
            # Any table of the user's may be of a kind that the model cannot take.
            with contextlib.suppress(Exception), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                if changed := _list_better_columns(model, examined, frame):
                    message = f'the model answers the rows in "{name}" better than the input\'s, where {quote(changed)}'
                    message += f" had other values. Requests skip that change; {MOVE_IT}"
                    return Doubt(columns=changed[:5], message=message, is_rewritten=True)
    return None


def _list_better_columns(model: Any, examined: Examined, frame: pd.DataFrame) -> list[str]:
    """The index says which input row a row was. If it does not, the labels do not fit, and nothing is found."""
    offer, layout, target = examined.offer, examined.description["layout"], examined.description["target"]
    places = frame.index.get_indexer(pd.Index(spread(offer.total_rows, len(offer.rows))))
    # A filled gap leaves all present values as they are.
    is_usable = (places >= 0) & offer.rows.select([*layout["features"], target]).to_pandas().notna().all(axis=1)
    rows = offer.rows.filter(pa.array(is_usable))
    raw = build_input(layout, rows)
    own = frame.iloc[places[is_usable]].reindex(columns=raw.columns).set_axis(raw.index)
    if not (changed := [name for name in layout["features"] if raw[name].tolist() != own[name].tolist()]):
        return []
    truth = np.array(rows[target].to_pylist())
    answers = [np.array(unwrap_cells(ask_frame(model, layout["form"], each).values)) for each in (raw, own)]
    is_numeric = answers[0].dtype.kind == "f" and truth.dtype.kind in "iuf"
    before, after = (np.abs(each - truth) if is_numeric else 1.0 * (each != truth) for each in answers)
    gains = before - after
    # Rounding to float32 moves an answer too, but only in its last digits.
    is_moved = not is_numeric or not np.allclose(*answers, rtol=1e-4)
    is_better = is_moved and gains.mean() > max(3 * gains.std() / math.sqrt(len(gains)), before.mean() / 100)
    return changed if is_better else []
