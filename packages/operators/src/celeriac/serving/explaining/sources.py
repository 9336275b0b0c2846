"""Finds the raw column that each feature of a model was made from.

A feature that mixes several columns, such as a principal component, cannot be split over them exactly. It is reported
under the name of the column that first mixed them.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np

from ...errors import NotExplainable
from ...imported.input_columns import numbered
from ...imported.pipeline_columns import is_vectorizer, list_branches, steps_of
from ...runtime.compat import zip
from ...transforms import Transform
from ...transforms.by_column import ColumnTransform
from ...transforms.python_step import PythonStep

_MARK = re.compile(r"⟦(\d+)⟧")


def trace_chain(features: list[str], chain: Sequence[Transform]) -> list[str]:
    """The source of each feature behind Celeriac's own transforms."""
    sources = [{name} for name in features]
    names, is_mixed = list(features), [False] * len(features)
    for transform in reversed(chain):
        find_inputs = _find_inputs_in(transform)
        for index, columns in enumerate(sources):
            sources[index] = {source for column in columns for source in find_inputs(column)}
            is_mixed[index] = len(sources[index]) != 1
            if not is_mixed[index]:
                (names[index],) = sources[index]
    raw = {name for columns in sources for name in columns}
    return [f"{name} (derived)" if mixed and name in raw else name for name, mixed in zip(names, is_mixed, strict=True)]


def _find_inputs_in(transform: Transform) -> Callable[[str], list[str]]:
    # `requires` alone would do, but asking it for each of thousands of columns takes quadratic time.
    if transform.is_by_column:
        return lambda name: [name]
    if isinstance(transform, PythonStep):  # It requires all that its code reads, even for a column that it passes on.
        changed, read = set(transform.outputs), transform.columns
        return lambda name: read if name in changed else [name]
    if isinstance(transform, ColumnTransform):
        made = {name: spec["name"] for spec in transform.state["columns"] for name in transform.outputs(spec)}
        return lambda name: [made.get(name, name)]
    return lambda name: list(transform.requires({name: {"dtype": "float64", "nullable": True}}))


def trace_steps(steps: Sequence[Any], sources: list[str]) -> list[str]:
    """The source of each output of scikit-learn transformers, given those of their inputs. Raises NotExplainable."""
    for step in steps:
        sources = _trace_step(step, sources)
    return sources


def _trace_step(step: Any, sources: list[str]) -> list[str]:
    kind = type(step).__name__
    if hasattr(step, "transformers_"):
        return _trace_branches(step, sources)
    if kind == "FeatureUnion":
        members = [member for _, member in step.transformer_list if member != "drop"]
        return [source for member in members for source in trace_steps(steps_of(member), sources)]
    if step == "passthrough" or (kind == "FunctionTransformer" and isinstance(step.func, (np.ufunc, type(None)))):
        return sources
    # What the user's own code reads is not known, whatever it calls its outputs.
    if kind == "FunctionTransformer" or not type(step).__module__.startswith("sklearn."):
        raise NotExplainable(f"the pipeline's {kind} does not tell which inputs each of its outputs is made from")
    if is_vectorizer(step):
        return sources[:1] * (step.n_features if kind == "HashingVectorizer" else len(step.vocabulary_))
    # Output names such as "a_b_c" are ambiguous, so the step is asked to name the outputs of marked inputs.
    unnamed = copy.copy(step)
    vars(unnamed).pop("feature_names_in_", None)
    try:
        outputs = unnamed.get_feature_names_out([f"⟦{index}⟧" for index in range(len(sources))])
    except (AttributeError, ValueError) as problem:
        raise NotExplainable(f"the pipeline's {kind} does not name its outputs") from problem
    if len(set(sources)) == 1:
        return sources[:1] * len(outputs)
    if kind == "Normalizer":  # Its outputs keep their names, but each depends on the whole row.
        return [f"{source} (derived)" for source in sources]
    return [_name_output(str(output), sources) for output in outputs]


def _name_output(marked: str, sources: list[str]) -> str:
    found = {sources[int(index)] for index in _MARK.findall(marked)}
    return found.pop() if len(found) == 1 else _MARK.sub(lambda mark: sources[int(mark[1])], marked)


def _trace_branches(transformer: Any, sources: list[str]) -> list[str]:
    names = list(getattr(transformer, "feature_names_in_", numbered(len(sources))))
    by_name = dict(zip(names, sources, strict=True))
    kept = [name for name, branch, _ in transformer.transformers_ if branch != "drop"]
    traced: list[str] = []
    for name, (branch, chosen) in zip(kept, list_branches(transformer, names), strict=True):
        place, inputs = transformer.output_indices_[name], [by_name[column] for column in chosen]
        if len(set(inputs)) <= 1:
            traced += inputs[:1] * (place.stop - place.start)
        else:
            traced += trace_steps(steps_of(branch), inputs)
    return traced
