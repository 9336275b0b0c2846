"""Tracks how far a preview's tables may differ from those of a run, and which failures a run would have too."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

import pyarrow as pa

from ..errors import InvalidInput, InvalidParams, OperatorError
from ..manifests.registry import find_traits
from ..tabular.columns import decoded
from .row_wise import list_computed_columns

# With `draws_rows`, a run draws other rows, so only a frequent value is sure to be among them.
FREQUENT_ROWS = 20
# Whether these parameters are valid depends on the number of rows, or on their values.
ROW_PARAMS = {"folds", "rows", "n_neighbors", "min_samples", "eps", "n_components", "pre_value", "criterion", "loss"}
ROW_PARAMS |= {"validation_fraction", "threshold", "metric", "init"}
TYPE_FAULT = re.compile(r'" is (u?int\d+|float\d+|string|boolean|datetime|decimal\d+)\b|Binder Error')


class Certainty(NamedTuple):
    """What is known about the outputs of an operator. It travels to the next operators as JSON."""

    is_sample: bool = False
    is_mixed: bool = False
    # The types were inferred from a part of the source.
    has_open_types: bool = False
    # A run may have any other columns.
    has_open_names: bool = False
    # A run may have other columns that are named like one of these, or begin with it and an underscore.
    stems: Sequence[str] = ()
    # The sample has every value that these columns have in a run.
    complete: Sequence[str] = ()
    # A query looked for matches in a sample, so a run may fill some of the gaps.
    may_lack_matches: bool = False

    @property
    def is_exact(self) -> bool:
        return not (self.has_open_types or self.has_open_names or self.stems)

    def may_have(self, column: str) -> bool:
        name = column.lower()
        return self.has_open_names or any(re.fullmatch(rf"{re.escape(s.lower())}(_.*|\d*)", name) for s in self.stems)


def merge(inputs: Sequence[Certainty]) -> Certainty:
    return Certainty(
        is_sample=any(each.is_sample for each in inputs),
        is_mixed=any(each.is_mixed for each in inputs) or (len(inputs) > 1 and any(each.is_sample for each in inputs)),
        has_open_types=any(each.has_open_types for each in inputs),
        has_open_names=any(each.has_open_names for each in inputs),
        stems=list(dict.fromkeys(stem for each in inputs for stem in each.stems)),
        complete=inputs[0].complete if len(inputs) == 1 else (),
        may_lack_matches=any(each.may_lack_matches for each in inputs),
    )


def advance(
    before: Certainty, name: str, params: dict[str, Any], source: pa.Table | None, outputs: list[pa.Table]
) -> Certainty:
    """The certainty after the algorithm `name`, which has turned `source` into `outputs`."""
    if not before.is_sample or source is None or not outputs:
        return before
    computed = list_computed_columns(params["query"]) if name == "sql" else None
    if computed is not None:  # It acts like a filter and a derive.
        name, params = "derive", {"expressions": [{"name": each} for each in computed]}
    traits = find_traits(name if name.startswith("algo_") else f"algo_local_{name}")
    after = before._replace(
        is_mixed=before.is_mixed or "mixes_rows" in traits,
        complete=list(_still_complete(before.complete, traits, params, source, outputs)),
    )
    if name == "pivot":
        return after._replace(stems=(), has_open_names=params["names_from"] not in before.complete)
    if name == "group_by" or (name == "select_columns" and params["include"] and not params["regex"]):
        return after._replace(stems=(), has_open_names=False)
    return after._replace(stems=[*before.stems, *_open_stems(before, name, params, source, outputs[0])])


def _open_stems(before: Certainty, name: str, params: dict[str, Any], source: pa.Table, output: pa.Table) -> list[str]:
    """The stems of the columns that depend on the values that the operator was fitted on."""
    made = [column for column in output.column_names if column not in source.column_names]
    used = [column for column in source.column_names if any(each.startswith(f"{column}_") for each in made)]
    if name == "one_hot":
        encoded = params["columns"] or [*used, *(set(source.column_names) - set(output.column_names))]
        return [column for column in encoded if params["keep_frequent"] or column not in before.complete]
    is_by_class = name == "target_encode" and params["task"] != "regression"
    if name == "tfidf" or (is_by_class and params["y_col"] not in before.complete):
        return used or source.column_names
    if name == "select_features":
        return list(source.column_names)
    if name == "pca" and type(params["n_components"]) is not int:
        return [params["prefix"].rstrip("_")]
    return []


def _still_complete(
    columns: Iterable[str], traits: frozenset[str], params: dict[str, Any], source: pa.Table, outputs: list[pa.Table]
) -> Iterable[str]:
    if "by_value" not in traits:
        return
    replaced = {*(each["name"] for each in params.get("expressions") or ()), *(params.get("rename") or {}).values()}
    least = FREQUENT_ROWS if "draws_rows" in traits else 1
    for column in columns:
        if column in replaced or not all(column in table.column_names for table in (source, *outputs)):
            continue
        values = set(_count_values(source, column))
        counts = [_count_values(table, column) for table in outputs]
        if values and all(set(each) == values and min(each.values()) >= least for each in counts):
            yield column


def _count_values(table: pa.Table, column: str) -> dict[Any, int]:
    return {each["values"]: each["counts"] for each in decoded(table.column(column)).value_counts().to_pylist()}


def would_fail_run(error: BaseException, certainty: Certainty) -> bool:
    """Whether a run fails in the same way. In doubt it does not: a sample must not make a document look wrong."""
    if not isinstance(error, OperatorError):
        return False
    details = error.details if isinstance(error.details, dict) else {}
    if not isinstance(error, (InvalidInput, InvalidParams)):
        return error.user_traceback is not None and not certainty.is_sample
    if error.retryable:  # A file may still arrive.
        return False
    if not certainty.is_sample or "Catalog Error" in error.message:
        return True
    if missing := details.get("missing"):
        return not all(map(certainty.may_have, missing))
    if TYPE_FAULT.search(error.message):
        return not (certainty.has_open_types or certainty.has_open_names)
    if isinstance(error, InvalidParams):
        if details.get("is_syntax") or error.message.startswith("expression `"):
            return True
        # A search quotes the failure of a fold without its details. A sample may lack a metric that `when` reads.
        is_quoted = re.search(r"\bfold \d|^when: ", error.message) is not None
        is_about_rows = details.get("param") in ROW_PARAMS or " classes, has " in error.message
        return not (is_quoted or is_about_rows or (details.get("word") and certainty.may_have(details["word"])))
    # A bad cell of the sample is in the whole table too. A column that is missing in every row names no row.
    return ("row" in details or "line" in details) and not certainty.is_mixed and not certainty.has_open_types
