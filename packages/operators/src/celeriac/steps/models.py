"""Models as a step's code sees them: the one that it gets, and the description of one that it returns."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, get_args

from ..errors import InvalidParams, OperatorError

if TYPE_CHECKING:
    import pandas as pd
    import pyarrow as pa

Form = Literal["frame", "series", "list", "array", "records", "polars"]
Task = Literal["classification", "regression", "clustering", "custom"]


class UnusableModel(InvalidParams):
    """An object cannot become a model. The caller adds the user's line."""


@dataclass(frozen=True)
class DescribedModel:
    model: Any
    features: list[str] | None = None
    target: str | None = None
    form: Form | None = None
    task: Task | None = None
    classes: list[Any] | None = None
    positive: Any = None
    sample: Any = None
    inputs: dict[str, dict[str, Any]] | None = None
    strict: bool = False
    list_answers: bool | None = None

    def unwrap(self) -> Any:
        """Lets a plain call of one operator feed another."""
        return self.model


def from_object(
    model: Any,
    *,
    features: Iterable[str] | None = None,
    target: str | None = None,
    form: Form | None = None,
    task: Task | None = None,
    classes: Iterable[Any] | None = None,
    positive: Any = None,
    sample: pd.DataFrame | None = None,
    inputs: Mapping[str, Mapping[str, Any]] | None = None,
    strict: bool = False,
    list_answers: bool | None = None,
) -> Any:
    """Describes an object with `predict`, for an operator to return or for `register_model`.

    Args:
        features: The columns that it takes, in order.
        target: The label column.
        form: What `predict` takes. `series` and `list` hold one column, and `records` is a list of dicts.
        task: What its answers mean. Those of a `custom` model may be any JSON value.
        classes: The labels, in the order of its probabilities.
        positive: The class whose probability is `predict_probability`.
        sample: Rows as it takes them, if no input of the operator has such rows.
        inputs: Rules for requests, by column: `required`, `nullable`, `categories`, `min`, `max`, `zone` and `list`.
        strict: Refuse a request instead of answering it with warnings.
        list_answers: Keep the lists that it answers as lists in tables and tensors, instead of JSON text.
    """
    for name, value, allowed in (("form", form, get_args(Form)), ("task", task, get_args(Task))):
        if value not in (None, *allowed):
            raise ValueError(f"{name} must be one of {', '.join(allowed)}, not {value!r}")
    names = None if features is None else [features] if isinstance(features, str) else list(map(str, features))
    if names is not None and (not names or len(set(names)) < len(names)):
        raise ValueError("features must name at least one column, and each only once")
    labels = None if classes is None else list(classes)
    rules = _read_rules(inputs)
    return DescribedModel(model, names, target, form, task, labels, positive, sample, rules, strict, list_answers)


def _read_rules(inputs: Mapping[str, Mapping[str, Any]] | None) -> dict[str, dict[str, Any]] | None:
    """Categories often come from pandas or NumPy, and the rules are stored as JSON."""
    if inputs is None:
        return None
    if not isinstance(inputs, Mapping) or not all(isinstance(rules, Mapping) for rules in inputs.values()):
        raise ValueError('inputs maps columns to their rules, as in {"visits": {"required": True}}')
    from ..storage.strict_json import plain

    def read(value: Any) -> Any:
        return plain(list(value) if isinstance(value, Iterable) and not isinstance(value, str) else value)

    return {str(name): {key: read(value) for key, value in rules.items()} for name, rules in inputs.items()}


class ModelPort(NamedTuple):
    """Functions that run in the attempt's process."""

    predict: Callable[[pa.Table], pa.Table]
    fetch: Callable[[], Callable[[], Any]]


class Model:
    """A Model input, as the step's code sees it."""

    from_object = staticmethod(from_object)

    def __init__(
        self,
        predict: Callable[[pa.Table], pa.Table],
        fetch: Callable[[], Callable[[], Any]] | None = None,
        *,
        is_pandas: bool = False,
    ) -> None:
        self._predict, self._fetch, self._is_pandas = predict, fetch, is_pandas
        self._host: Any = None

    def predict(self, frame: pd.DataFrame) -> pd.DataFrame:
        """The columns that `algo_local_model_predict` adds, with the index of `frame`."""
        # The SDK imports this module, and loads pandas only when it needs it.
        from ..dataframes.containers import pack_container
        from ..dataframes.frames import to_frame

        table = _call_for_user(
            lambda: self._predict(pack_container(frame, "frame", [], is_pandas=self._is_pandas).table)
        )
        answers = to_frame(table, is_nullable=not self._is_pandas)
        if hasattr(frame, "iloc"):
            answers.index = frame.index
        return answers

    def unwrap(self) -> Any:
        """The object that a step returned. It takes rows as that step got them, so it repeats no transforms."""
        if self._host is None and (fetch := self._fetch):
            self._host = _call_for_user(lambda: fetch()())
        return self._host.model


def _call_for_user(function: Callable[[], Any]) -> Any:
    """Marks an error so that it is reported with the line that made this call."""
    try:
        return function()
    except OperatorError as error:
        vars(error)["needs_user_line"] = True
        raise error.with_traceback(None) from None
