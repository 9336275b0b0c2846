"""The curves and files that a Python step has recorded."""

from __future__ import annotations

import io
import os
import time
from pathlib import Path, PurePosixPath
from urllib.parse import urlencode

from .display import MAX_ROWS, Card, Displayed
from .errors import ApiError, Json
from .figures import can_embed, draw_link, draw_metric, embed_file
from .transport import Transport, route

MAX_DRAWN_CURVES = 12
REFRESH_S = 2


class Curves(Displayed, dict[str, dict[int, float]]):
    """The values of each metric by step. `pd.DataFrame(curves)` has a row for each step."""

    def __init__(self, transport: Transport, path: str, record: Json) -> None:
        self._record = record
        for curve in record["curves"]:
            offset, points = (0, []) if len(curve["points"]) < curve["count"] else (None, curve["points"])
            while offset is not None:
                page = transport.get(f"{path}/curve", name=curve["name"], attempt=record["attempt"], offset=offset)
                points += page["points"]
                offset = page["next_offset"]
            self[curve["name"]] = {step: float(value) for step, value in points}

    def _describe(self) -> Card:
        curves = self._record["curves"]
        card = Card(f"curves of attempt {self._record['attempt']}" if curves else "no curves")
        rows = [[each["name"], each["count"], *each["points"][-1]] for each in curves]
        card.add_table(["metric", "points", "last step", "last value"], rows)
        return card.add_figure("".join(draw_metric(each["name"], each) for each in curves[:MAX_ROWS]))


class RunFile:
    """A file or figure of a step. A notebook shows images and HTML."""

    def __init__(self, transport: Transport, path: str, attempt: int, listed: Json) -> None:
        self.name: str = listed["name"]
        self.size: int = listed["bytes"]
        self._transport, self._path = transport, f"{path}/file?{urlencode({'name': self.name, 'attempt': attempt})}"

    def read(self) -> bytes:
        self._transport.download(self._path, content := io.BytesIO())
        return content.getvalue()

    def save(self, path: str | os.PathLike[str] = ".") -> Path:
        """Writes the file to `path`, or into it if that is a folder, and returns where it is."""
        target = Path(path, PurePosixPath(self.name).name) if Path(path).is_dir() else Path(path)
        partial = target.with_name(f"{target.name}.partial")
        try:
            with partial.open("wb") as file:
                self._transport.download(self._path, file)
            return partial.replace(target)
        finally:
            partial.unlink(missing_ok=True)

    def __repr__(self) -> str:
        return f"<file {self.name!r}, {self.size:,} bytes>"

    def _repr_html_(self) -> str | None:
        return embed_file(self.name, self.read()) if can_embed(self.name, self.size) else None


class RunTracking:
    """Adds curves, links and the names of files to the card of a run. An attempt that has ended is read only once."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._records: dict[str, tuple[object, Json]] = {}

    def add_to(self, card: Card, view: Json) -> Card:
        steps = [each for each in view["operators"] if _can_record(each)]
        room = MAX_DRAWN_CURVES
        for step in sorted(steps, key=lambda each: each["state"] != "running")[:MAX_ROWS]:
            record = self._load(view["id"], step)
            for curve in record.get("curves", [])[:room]:
                card.add_figure(draw_metric(f"{step['id']}: {curve['name']}", curve))
                room -= 1
            for link in record.get("links", []):
                card.add_figure(draw_link(f"{step['id']}: {link['label']}", link["url"]))
            if names := [file["name"] for file in record.get("files", [])]:
                card.add_line(f"files({step['id']!r}): {', '.join(names[:10])}{', …' if names[10:] else ''}")
        return card

    def _load(self, run_id: str, step: Json) -> Json:
        version = step.get("attempt"), step["state"], step["state"] == "running" and time.monotonic() // REFRESH_S
        known, record = self._records.get(step["id"], (None, {}))
        if known != version:
            path = route("runs", run_id, "operators", step["id"], "tracking")
            try:
                record = self._transport.send("GET", path, patience_s=0)
            except ApiError as error:  # The operator may be sensitive, or the server older.
                if error.is_transient:
                    return record
            self._records[step["id"]] = version, record
        return record


def _can_record(operator: Json) -> bool:
    """The operators of `Dag.test` have neither field."""
    return bool(operator.get("attempt", 1)) and str(operator.get("algo_name", "python")).endswith("python")
