"""Imports the model file or MLflow folder that a step has returned, with the checks of an uploaded one."""

from __future__ import annotations

import tarfile
from dataclasses import replace
from pathlib import Path
from typing import Any

import pyarrow as pa

from ..context import Context
from ..errors import AlgorithmNotFound, InvalidInput
from ..imported.formats import read_model
from ..imported.input_columns import Column
from ..imported.mlflow_directory import PYFUNC
from ..imported.model import ImportedModel
from ..imported.objects.description import KEPT_ROWS
from ..imported.objects.features import Offer, spell
from ..imported.predictor import Predictor
from ..serving.check.sample import keep_accepted
from ..serving.importing import registration
from ..serving.importing.inputs import find_inputs, trial_row, typed_rows
from ..serving.importing.integer_inputs import find_integer_inputs
from ..serving.importing.sample_check import sample_scores
from ..serving.importing.sparse_training import require_dense_training
from ..steps.models import DescribedModel
from ..storage import uris


def import_folder(
    ctx: Context, archive: Path, offers: list[Offer], given: DescribedModel
) -> tuple[ImportedModel, pa.Table, Offer]:
    """The model in the file `archive`, rows that it answers, and the table that it counts as trained on."""
    predictor, imported = _load(ctx, uris.from_path(archive), given)
    offer = _choose_offer(predictor, offers, given)
    inputs = find_inputs(predictor, [Column(name) for name in given.features or []], offer.rows if offer else None)
    if given.target in inputs.features:
        raise InvalidInput(f'the model takes the target "{given.target}" as a feature; drop it before the fit')
    types = {column.name: column.type or "number" for column in inputs.columns}
    predictor = predictor.with_types([types[name] for name in inputs.features])
    classes = given.classes or predictor.classes
    if len(classes) != len(predictor.classes) or (predictor.needs_class_names and not given.classes):
        count = len(predictor.classes)
        raise InvalidInput(f"the model has {count} classes; name them with Model.from_object(folder, classes=[…])")
    if given.positive not in (None, *classes):
        raise InvalidInput(f"positive is {given.positive!r}, but the classes are {classes[:10]}")
    features = [{"name": name, "dtype": types[name]} for name in inputs.features]
    facts = predictor.describe() | {"features": features, "target": given.target, "classes": classes or None}
    facts["positive"] = classes[1] if given.positive is None and len(classes) == 2 else given.positive
    facts["predict_fn"] = predictor.predict_fn
    model = ImportedModel("", facts | {"imported": imported}, predictor)
    offer = offer or Offer("a made-up row", trial_row(inputs.columns), {}, 0)
    sample = typed_rows(offer.rows, inputs.columns)
    rows = sample.slice(0, 10 * KEPT_ROWS)
    # The step may have trained without the rows that have gaps.
    integers = find_integer_inputs(model, rows.drop_null() or rows, inputs.maybe_integers)
    for feature in features:
        feature["dtype"] = "integer" if feature["name"] in integers else feature["dtype"]
    rows = keep_accepted(rows, lambda some: sample_scores(model, some, is_made_up=False)) or rows
    scores = sample_scores(model, rows, is_made_up=not offer.total_rows)
    if predictor.booster is not None and not any(column.categories for column in predictor.columns):
        require_dense_training(
            ctx, predictor.booster, model.matrix(sample).to_numpy(float) if offer.total_rows else None
        )
    if predictor.pyfunc is not None:
        registration.settle_answers(model, predictor.pyfunc, scores)
        registration.try_batches(model, rows.slice(0, KEPT_ROWS))
    return model, rows, offer


def _load(ctx: Context, uri: str, given: DescribedModel) -> tuple[Predictor, dict[str, Any]]:
    """The worker's own library runs the model if it is sure to answer as MLflow does. Otherwise MLflow runs it."""
    if not tarfile.is_tarfile(uris.to_path(uri)):
        predictor, ending = read_model(uri, may_run_code=True)
        if predictor.other_version:
            raise InvalidInput(
                f"the file was saved with {predictor.library} {predictor.other_version}, and the worker has "
                f"{predictor.version}; return the object, or save it with pickle in a script"
            )
        if ending != "zip":
            return predictor, {"file": f"imported.{ending}", **(predictor.stored.start() if predictor.stored else {})}
    try:
        predictor, _ = read_model(uri, may_run_code=True)
        reason = ", ".join(f"it sets {each}" for each in predictor.ignored_settings)
        if predictor.other_version and predictor.pyfunc is None:
            reason = f"it was saved with {predictor.library} {predictor.other_version}, not {predictor.version}"
    except (AlgorithmNotFound, InvalidInput) as error:
        reason = error.message.partition(";")[0]
    if reason:
        predictor, _ = read_model(uri, may_run_code=True, flavor=PYFUNC)
        ctx.warn(PYFUNC, f"MLflow itself runs the model and gives only what its predict returns, because {reason}")
    imported: dict[str, Any] = {"file": "imported.step.tar"}
    if predictor.iteration_range:
        imported["iteration_range"] = predictor.iteration_range
    if predictor.pyfunc is not None:
        example, environment = registration.start_pyfunc(predictor, predictor.pyfunc, given.features)
        return replace(predictor, example=example), imported | environment
    return predictor, imported


def _choose_offer(predictor: Predictor, offers: list[Offer], given: DescribedModel) -> Offer | None:
    """An input that has the model's columns by name, or else its input example. Positions are never guessed."""
    named = predictor.declared or (predictor.columns if predictor.is_named else [])
    names = given.features or [column.name for column in named]
    for offer in offers:
        if names and len(offer.rows) and set(spell(names, offer)).issubset(offer.columns):
            return offer
    if predictor.example is not None:
        return Offer("the input example", pa.Table.from_pandas(predictor.example), {}, len(predictor.example))
    if not (names or predictor.columns):
        raise InvalidInput("the model does not name its inputs; log it with a signature or an input_example")
    return None
