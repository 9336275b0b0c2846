"""Answers the requests for an operator's curves and files from the folder of a test."""

from __future__ import annotations

import json
from pathlib import Path

from ...tracking.record import COMMITTED, INDEX, Record, load_record
from ..errors import Json


class StoredRecord:
    def __init__(self, operator_folder: Path | None) -> None:
        patterns = (f"1/{COMMITTED}/{INDEX}", f"1.tracking/*/{INDEX}")
        found = [path for each in patterns for path in operator_folder.glob(each)] if operator_folder else []
        self._folder = found[0].parent if found else Path()
        self.view: Json = json.loads(found[0].read_bytes() if found else Record().encode()[INDEX]) | {"attempt": 1}

    def read_curve(self, name: str) -> Json:
        points = load_record(str(self._folder)).curves[name].read().tolist()
        return {"points": [(int(step), value) for step, value in points], "next_offset": None}

    def find_file(self, name: str) -> Path:
        return self._folder / next(str(file["id"]) for file in self.view["files"] if file["name"] == name)
