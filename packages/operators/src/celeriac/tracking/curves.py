"""The values of one metric by step."""

from __future__ import annotations

import json
import math
from array import array
from typing import Any

import numpy as np

Points = np.ndarray[Any, Any]  # One row of step and value for each point.


class Curve:
    """A later value for a step replaces the earlier one."""

    def __init__(self) -> None:
        self._numbers = array("d")

    def __len__(self) -> int:
        return len(self._numbers) // 2

    def add(self, step: float, value: float) -> None:
        self._numbers.extend((step, value))

    def extend(self, points: Points) -> None:
        self._numbers.frombytes(points.astype(float).tobytes())

    def read(self) -> Points:
        """Each step once, in order."""
        points = np.array(self._numbers).reshape(-1, 2)
        if not (np.diff(points[:, 0]) > 0).all():
            points = points[::-1][np.unique(points[::-1, 0], return_index=True)[1]]
            self._numbers = array("d", points.tobytes())
        return points


def thin(points: Points, limit: int) -> Points:
    """Keeps both ends, and the extremes of each stretch, so that a spike or a NaN stays visible."""
    if len(points) <= limit:
        return points
    width = math.ceil(len(points) / (limit // 2 - 1))
    values = np.pad(points[:, 1], (0, -len(points) % width), mode="edge").reshape(-1, width)
    starts = np.arange(len(values)) * width
    chosen = np.concatenate([[0, len(points) - 1], starts + values.argmin(axis=1), starts + values.argmax(axis=1)])
    thinned: Points = points[np.unique(chosen)]
    return thinned


def encode_number(value: float) -> float | str:
    """JSON has no NaN or infinity, so they become "NaN", "Infinity" and "-Infinity"."""
    return value if math.isfinite(value) else json.dumps(value)
