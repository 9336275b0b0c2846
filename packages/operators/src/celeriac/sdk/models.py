"""A registered model: its predictions and aliases."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, ParamSpec

from ..steps.models import from_object
from . import frames
from .display import Card, Displayed, notify
from .errors import CeleriacError, Json, needs_full_wheel, require_pickle_consent
from .results.labels import Labels, send_labels
from .scoring import Scoring
from .transport import Transport, route

if TYPE_CHECKING:
    import pandas as pd

MAX_ROWS = 1_000
MAX_CELLS = 100_000


_P = ParamSpec("_P")


def _type_as_model(function: Callable[_P, Any]) -> Callable[_P, Model]:
    """Lets a strict type checker accept the result in an operator with `-> Model`."""
    return function


class Model(Displayed):
    """Refers to a version by its number, by an alias, or as the one that serves. Only a number is fixed."""

    from_object = staticmethod(_type_as_model(from_object))

    def __init__(self, transport: Transport, name: str, *, version: int | None = None, alias: str | None = None):
        self.name = name
        self._transport = transport
        self._choice: Json = {"version": version, "alias": alias}

    @property
    def info(self) -> Json:
        """The version as the HTTP API describes it, with its signature and its origin."""
        choice = self._choice
        if not any(choice.values()):
            primary = self._transport.get(route("models", self.name, "route"))["primary"]
            choice = {"version": primary and primary["version"]}
        return self._transport.get(route("models", self.name), **choice)

    @property
    def version(self) -> int:
        return int(self._choice["version"] or self.info["version"])

    @property
    def metrics(self) -> dict[str, float]:
        return dict(self.info["metrics"])

    @needs_full_wheel("predict", "predict_rows")
    def predict(
        self,
        rows: pd.DataFrame | Mapping[str, Any] | Sequence[Mapping[str, Any]],
        *,
        explain: bool = False,
        strict: bool = False,
        timeout: float = 60,
    ) -> pd.DataFrame:
        """Scores a DataFrame of any size, one row as a dict, or a list of dicts. The result has the rows' index.

        One version scores all rows, and `result.attrs["version"]` names it. `timeout` applies to each request.
        `explain` adds a column `contribution_…` for each input. Warnings are printed, and listed in
        `result.attrs["warnings"]` with the index labels of their rows. `strict` raises ApiError instead.
        """
        import pandas as pd

        frame = _to_frame(rows)
        flat = _spell_nested(frames.flatten(frame))
        columns, step = list(flat.columns), _count_batch_rows(len(flat), len(flat.columns))
        batches = (frames.to_cells(flat.iloc[start : start + step]) for start in range(0, len(flat), step))
        scoring = Scoring(self._transport, self.name, self._choice, explain=explain, strict=strict, timeout=timeout)
        parts = [pd.DataFrame(each) for each in scoring.score(columns, batches, frame.index.tolist())]
        if not parts:
            outputs = (self.info["signature"] or {}).get("outputs", [])
            parts = [pd.DataFrame(columns=[each["name"] for each in outputs if each["name"] != "probabilities"])]
        result = pd.concat(parts).set_axis(frame.index)
        result.attrs = {"model": self.name, "version": scoring.version or self.version}
        for warning in scoring.warnings.values():
            # pandas deep-copies attrs in every operation, so they must stay small.
            listed = {"rows": warning["rows"][:MAX_ROWS], "count": len(warning["rows"])}
            result.attrs.setdefault("warnings", []).append(warning | listed)
        return result

    def predict_rows(
        self,
        rows: Sequence[Mapping[str, Any]],
        *,
        explain: bool = False,
        strict: bool = False,
        timeout: float = 60,
    ) -> list[Json]:
        """Like `predict`, but from a list of dicts to a list of dicts, so it needs no pandas.

        Each answer has the columns of `predict` as its keys, and `model_version`.
        """
        if not isinstance(rows, list | tuple) or not all(isinstance(row, Mapping) for row in rows):
            raise CeleriacError("predict_rows takes a list of dicts; pass one row as [row]")
        keys = list(dict.fromkeys(key for row in rows for key in row))
        step = _count_batch_rows(len(rows), len(keys))
        batches = (
            [[frames.read_cell(_spell(row.get(key))) for key in keys] for row in rows[start : start + step]]
            for start in range(0, len(rows), step)
        )
        scoring = Scoring(self._transport, self.name, self._choice, explain=explain, strict=strict, timeout=timeout)
        parts = scoring.score(list(map(str, keys)), batches, range(len(rows)))
        return [answer | {"model_version": scoring.version} for part in parts for answer in part]

    @needs_full_wheel("add_labels", "a file of labels")
    def add_labels(self, labels: Labels, *, key: str | None = None, label: str | None = None, **options: Any) -> Json:
        """Sends true values for logged predictions: a file, a DataFrame, or a Series or dict by key.

        `key` and `label` name the columns. The answer counts and names rejected rows and unknown keys.
        """
        return send_labels(self._transport, self.name, labels, {"key": key, "label": label, **options})

    @needs_full_wheel("errors")
    def errors(self) -> pd.DataFrame:
        """The error of each version by day, as `monitor_model` has recorded it, newest first."""
        import pandas as pd

        version = self.version if any(self._choice.values()) else None
        days = self._transport.get(route("models", self.name, "days"), version=version)["days"]
        return pd.DataFrame([{k: v for k, v in day.items() if k != "metrics"} | day["metrics"] for day in days])

    def unwrap(self) -> Any:
        """In an operator that takes a Model, the object that the training step has returned."""
        raise CeleriacError("only the Model input of an operator can be unwrapped; use load(allow_pickle=True) here")

    @needs_full_wheel("load")
    def load(self, *, allow_pickle: bool = False) -> Any:
        """The fitted object of this version. Loading runs its author's code on your machine, so it needs consent."""
        from .results.loaded_models import ModelCopy

        require_pickle_consent(f"the model {self.name}", allow_pickle)
        path = route("models", self.name, "versions", self.version, "download")
        return ModelCopy().load_version(lambda file: self._transport.download(path, file))

    def set_alias(self, alias: str) -> Model:
        """Moves an alias to this version."""
        version = self.version
        path = route("models", self.name, "aliases", alias)
        return self._changed(self._transport.send("PUT", path, {"version": version}, is_repeatable=True), version)

    def remove_alias(self, alias: str) -> None:
        self._transport.send("DELETE", route("models", self.name, "aliases", alias))

    def promote(self) -> Model:
        """Makes this version the champion, or lifts its hold. Without a version or an alias, promotes the candidate."""
        body = {key: value for key, value in self._choice.items() if value is not None}
        state = self._transport.send("POST", route("models", self.name, "promote"), body)
        return self._changed(state, state["aliases"].get("champion") or Model(self._transport, self.name).version)

    def rollback(self) -> Model:
        """Goes back to the version that served before, and returns it."""
        state = self._transport.send("POST", route("models", self.name, "rollback"))
        return self._changed(state, state["aliases"].get("champion") or Model(self._transport, self.name).version)

    def set_canary(self, percent: float) -> Model:
        """Gives this version, or else the candidate, a percentage of the requests. 0 ends the canary."""
        current = self._transport.get(route("models", self.name, "route"))
        chosen = self if any(self._choice.values()) else Model(self._transport, self.name, alias="candidate")
        version = chosen.version if percent else self.version
        body = {"canary": {"version": version, "percent": percent} if percent else None, "shadow": current["shadow"]}
        state = self._transport.send("PUT", route("models", self.name, "traffic"), body, is_repeatable=True)
        return self._changed(state, version)

    def start_log(
        self,
        *,
        key: str | None = None,
        inputs: Sequence[str] | None = None,
        sample: float | None = None,
        keep_days: int | None = None,
    ) -> Json:
        """Turns the model's prediction log on, and returns its settings. Those that you omit keep their values."""
        names = [inputs] if isinstance(inputs, str) else inputs and list(inputs)
        given = {"key": key, "inputs": names, "sample": sample, "keep_days": keep_days}
        body = {name: value for name, value in given.items() if value is not None}
        return self._transport.send("PUT", route("models", self.name, "log"), body, is_repeatable=True)

    def stop_log(self) -> Json:
        """Logged rows still take labels, and still expire."""
        return self._transport.send("DELETE", route("models", self.name, "log"), is_repeatable=True)

    def drift(self) -> Json:
        """Compares this version's scores and inputs of the last 24 hours with their reference."""
        return self._transport.get(route("models", self.name, "versions", self.version, "drift"))

    def _changed(self, state: Json, version: int) -> Model:
        for warning in state.get("warnings", []):
            notify(f"warning: {warning}")
        return Model(self._transport, self.name, version=version)

    def _describe(self) -> Card:
        info = self.info
        aliases = f" ({', '.join(info['aliases'])})" if info["aliases"] else ""
        url = f"{self._transport.target.server}/{route('models', self.name)}"
        card = Card(f"model {self.name}, version {info['version']}{aliases}", url)
        card.add_line(f"registered {info['created_at']} by run {info['run_id']}")
        for finding in info.get("serving_check", {}).get("findings", []):
            card.add_line(f"warning: {finding['message']}")
        inputs = (info["signature"] or {}).get("inputs", [])
        card.add_table(["input", "type", "nullable"], [[i["name"], i["type"], i["nullable"]] for i in inputs])
        return card.add_table(["metric", "value"], list(info["metrics"].items()))


def _to_frame(rows: object) -> pd.DataFrame:
    import pandas as pd

    if isinstance(rows, pd.DataFrame):
        return rows
    records = [rows] if isinstance(rows, Mapping) else rows
    if not isinstance(records, list | tuple) or not all(isinstance(row, Mapping) for row in records):
        raise CeleriacError(f"predict takes a DataFrame, a dict or a list of dicts, not this {type(rows).__name__}")
    # A dict of columns is a likely mistake. A nested value beside plain ones, or in a list of rows, is a JSON cell.
    if isinstance(rows, Mapping) and rows and all(map(pd.api.types.is_list_like, rows.values())):
        raise CeleriacError(
            "a dict is one row, with one value per column; pass several rows as a DataFrame, "
            "and one row of lists as [row]"
        )
    return pd.DataFrame(records, dtype=object)


def _spell_nested(frame: pd.DataFrame) -> pd.DataFrame:
    import pandas as pd

    for name in frame.columns[frame.dtypes == "object"]:
        frame[name] = pd.Series(map(_spell, frame[name]), dtype=object)
    return frame


def _spell(value: object) -> object:
    """Dicts and lists become JSON text, which is how a table holds a database's JSON column.

    The server reads such a text as a list where the input is one.
    """
    np = sys.modules.get("numpy")

    def to_plain(inner: Any) -> object:
        return inner.tolist() if np is not None and isinstance(inner, np.ndarray | np.generic) else str(inner)

    is_nested = isinstance(value, dict | list | tuple) or (np is not None and isinstance(value, np.ndarray))
    return json.dumps(value, ensure_ascii=False, default=to_plain) if is_nested else value


def _count_batch_rows(rows: int, columns: int) -> int:
    if rows and not columns:
        raise CeleriacError("the rows have no columns")
    return max(1, min(MAX_ROWS, MAX_CELLS // max(1, columns)))
