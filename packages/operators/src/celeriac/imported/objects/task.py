"""Decides what an object's answers mean: classes, values, clusters, or any JSON."""

from __future__ import annotations

from typing import Any, TypedDict

import numpy as np

from ...steps.models import DescribedModel, UnusableModel
from ..pyfunc.answers import describe_answers, describe_items
from ..pyfunc.values import plain
from .calling import Answers, read_probabilities
from .features import quote
from .recorded import find_last_step

_NAME_THEM = "list them in the order of the probabilities with Model.from_object(model, classes=[…])"


class Meaning(TypedDict):
    task: str
    labels: list[Any]  # The classes as `predict` gives them.
    classes: list[Any]  # The classes as they are served.
    positive: Any
    has_probabilities: bool
    predicts_probabilities: bool  # `predict` itself gives them, as a booster or a Keras model does.
    answers: dict[str, Any]  # The types of custom answers.


def find_meaning(given: DescribedModel, answers: Answers, truth: list[Any]) -> Meaning:
    """`truth` holds values of the target, if that is known."""
    values = unwrap_cells(answers.values)
    kinds, last = set(map(type, values)), find_last_step(given.model)
    own = [] if kinds & {list, dict} else plain(getattr(given.model, "classes_", None)) or []
    if not own and hasattr(last, "fit_predict") and hasattr(last, "offset_"):
        own = [-1, 1]  # An outlier detector.
    task = given.task
    if task is None and not (own or given.classes) and hasattr(last, "fit_predict") and kinds == {int}:
        task = "clustering"
    elif task is None and (own or given.classes or answers.probabilities):
        task = "classification"
    elif task is None:
        task = "regression" if kinds in ({float}, {int, float}) else "custom"
    allowed: dict[str, set[type]] = {"regression": {int, float}, "clustering": {int}}
    if not kinds <= allowed.get(task, kinds):
        raise UnusableModel(f"the task is {task}, but predict answers {str(values[0])[:100]}; leave out task")
    meaning = Meaning(
        task=task,
        labels=[],
        classes=[],
        positive=None,
        has_probabilities=False,
        predicts_probabilities=False,
        answers=describe_answers(answers.values, []) | (describe_items(answers.values) if given.list_answers else {}),
    )
    if task == "classification":
        _add_classes(meaning, given, Answers(values, answers.probabilities), own, truth)
    return meaning


def unwrap_cells(values: list[Any]) -> list[Any]:
    """CatBoost and most networks answer with a matrix of one column."""
    return [value[0] if isinstance(value, list) and len(value) == 1 else value for value in values]


def _add_classes(meaning: Meaning, given: DescribedModel, answers: Answers, own: list[Any], truth: list[Any]) -> None:
    values, probabilities = answers
    if dict in map(type, values):
        raise UnusableModel('predict answers with several fields; pass task="custom" to Model.from_object')
    is_score = any(isinstance(value, list) or (isinstance(value, float) and value % 1) for value in values)
    if is_score and not own:
        probabilities = read_probabilities(values, len(values))
        values, meaning["predicts_probabilities"] = np.argmax(probabilities, axis=1).tolist(), True
    classes = plain(given.classes) or own or _guess_classes(values, truth, probabilities)
    are_named = set(values) <= set(classes) and not meaning["predicts_probabilities"]
    labels = own or (classes if are_named else list(range(len(classes))))
    if own and set(classes) == set(own) and classes != own:
        raise UnusableModel(f"the model has its classes in the order {quote(own)}; leave out classes")
    count = len(probabilities[0]) if probabilities else len(labels)
    if not len(set(classes)) == len(labels) == count:
        raise UnusableModel(f"the model has {count} classes, but {quote(classes)} are known; {_NAME_THEM}")
    if not set(values) <= set(labels) and set(values) <= set(map(str, labels)):
        labels = list(map(str, labels))  # CatBoost answers "True" for the class True.
    if unknown := [value for value in values if value not in labels]:
        raise UnusableModel(f"predict answers {unknown[0]!r}, but the classes are {quote(classes)}; {_NAME_THEM}")
    if probabilities and (np.min(probabilities) < -1e-6 or np.max(probabilities) > 1 + 1e-6):
        raise UnusableModel("the model's probabilities are not between 0 and 1; apply a sigmoid or softmax to logits")
    if probabilities and not (own or given.classes) and not _is_in_order(labels, values, np.array(probabilities)):
        raise UnusableModel(f"predict_proba does not follow the order {quote(classes)} of the classes; {_NAME_THEM}")
    wanted = plain(given.positive)
    if wanted is not None and wanted not in classes:
        raise UnusableModel(f"positive is {wanted!r}, but the classes are {classes[:10]}")
    meaning["labels"], meaning["classes"], meaning["has_probabilities"] = labels, classes, bool(probabilities)
    if wanted is not None or len(classes) == 2:
        meaning["positive"] = classes[1 if wanted is None else classes.index(wanted)]


def _guess_classes(values: list[Any], truth: list[Any], probabilities: list[list[float]] | None) -> list[Any]:
    """Sorted, as in scikit-learn. Positions stay positions, because only the user knows how labels were numbered."""
    seen = {*values, *(each for each in truth if type(each) is type(values[0]))}
    if probabilities and type(values[0]) is int and seen <= set(range(len(probabilities[0]))):
        return list(range(len(probabilities[0])))
    return sorted(seen, key=lambda each: (isinstance(each, str), each))


def _is_in_order(labels: list[Any], values: list[Any], probabilities: Any) -> bool:
    """Each class must be likeliest, on average, in the rows for which it is predicted."""
    codes = np.array([labels.index(value) for value in values])
    predicted = np.unique(codes)
    means = np.array([probabilities[codes == code].mean(axis=0) for code in predicted])
    if len(predicted) < len(labels):
        return bool((means.argmax(axis=1) == predicted).all())
    return bool((means.argmax(axis=0) == predicted).all())
