"""Checks an uploaded model, packs it for serving, and asks the scheduler to register it as a model version.

No parameter names the file or grants a right. Both come from `upload` in this operator's directory of this run, which
only the scheduler writes. So a document that names this algorithm has nothing to load.
"""

from __future__ import annotations

import json
import platform
import shutil
from dataclasses import replace
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.long_integers import is_long, mark_long_inputs
from ..artifacts.model_signature import describe_type, output_signature
from ..context import Context
from ..drift.input_histograms import MAX_INPUTS, build_input_histograms, note_categories
from ..drift.score_histogram import ROWS, answers_labels, build_score_histogram, score_rows
from ..drift.spaced_rows import SpacedRows
from ..errors import InvalidInput, did_you_mean
from ..imported.formats import read_model
from ..imported.input_columns import type_of
from ..imported.mlflow_directory import PYFUNC_HINT
from ..imported.model import ImportedModel
from ..imported.predictor import Predictor
from ..imported.pyfunc.answers import TOLERANCE
from ..serving.check.report import describe_outside_files
from ..serving.declared_inputs import declare_inputs, merge_declared, observe_zones
from ..serving.deployments import SAMPLE_CELLS, write_deployment
from ..serving.importing import registration
from ..serving.importing.inputs import Inputs, find_inputs, given_column, trial_row, typed_rows
from ..serving.importing.integer_inputs import find_integer_inputs
from ..serving.importing.sample_check import nullable_inputs, require_expected, sample_scores
from ..serving.importing.sparse_training import require_dense_training
from ..steps.outside_files import watch_files
from ..storage import storage, uris
from ..tabular.columns import label_text
from ..takeover.comparison import compare_with_pinned
from .algo_local_model_deploy import description, library_versions, store_threshold, verify

STORED_ROWS = 50
LEAST_HISTOGRAM_ROWS = 100


def run(ctx: Context) -> None:
    upload = uris.join(ctx.artifact_root or "", "runs", ctx.run_id, ctx.operator_id, "upload")
    may_run_code = read_grant(upload)
    hash_files = ctx.hold(lambda _: watch_files())
    ctx.progress(0, 3, "loading")
    predictor, ending = read_model(uris.join(upload, "model"), may_run_code=may_run_code, flavor=ctx.params["flavor"])
    require_version(ctx, predictor, is_native_flavor=ending in ("tar", "zip") and predictor.pyfunc is None)
    if settings := ", ".join(predictor.ignored_settings):
        ctx.warn("ignored_settings", f"{settings} is not applied, so answers may differ from MLflow's{PYFUNC_HINT}")
    imported = {"file": f"imported.{ending}", "may_run_code": may_run_code}
    if predictor.iteration_range:
        imported["iteration_range"] = predictor.iteration_range
    if (pyfunc := predictor.pyfunc) is not None:
        predictor, environment = registration.install_and_load(ctx, predictor, pyfunc)
        imported |= environment
    if predictor.stored is not None:
        imported |= predictor.stored.start(may_substitute=ctx.params["allow_other_version"])
        predictor.stored.require_own_answers()
        if changes := "; ".join(predictor.stored.changed):
            ctx.warn(
                "libraries_changed",
                f"the version keeps the worker's libraries, where {changes}; put yours on its index",
            )

    ctx.progress(1, 3, "checking", at_once=True)
    sample, expected = read_sample(ctx, predictor)
    own = predictor.stored.description if predictor.stored else {}
    declared = merge_declared(own.get("inputs"), ctx.params["rules"])
    inputs = find_inputs(predictor, [given_column(text) for text in ctx.params["inputs"] or []], sample, declared)
    if predictor.retype is not None:
        types = {column.name: column.type for column in inputs.columns}
        predictor = predictor.with_types([types[name] for name in inputs.features])
    model = ImportedModel(upload, model_facts(ctx, predictor, inputs) | {"imported": imported}, predictor)
    rows = trial_row(inputs.columns) if sample is None else typed_rows(sample, inputs.columns)
    inputs = with_integers(model, inputs, rows, is_made_up=sample is None)
    model.sidecar |= model_facts(ctx, predictor, inputs)
    imported["zeros"] = choose_zeros(ctx, model, None if sample is None else rows, expected)
    scores = sample_scores(model, rows, is_made_up=sample is None)
    if pyfunc is not None:
        scores = registration.settle_answers(model, pyfunc, scores)
    if expected is not None:
        require_expected(model, scores, expected, ctx.params["tolerance"])
    threshold = store_threshold(ctx, model)  # Only now: the expected labels follow the model's own rule.
    facts = lineage(ctx, model, inputs, rows) | {"imported": imported} | threshold
    specs, is_strict = facts["signature"]["inputs"], ctx.params["strict"]
    if sample is not None:
        seen = predictor.stored.rows if predictor.stored else ctx.table(0) if ctx.has_input(0) else sample
        observe_zones(specs, seen, declared)
    declare_inputs(facts["signature"], declared, is_strict=own.get("strict", False) if is_strict is None else is_strict)
    model.sidecar["declared_inputs"] = declared
    tried = rows.slice(0, min(STORED_ROWS, max(1, SAMPLE_CELLS // rows.num_columns)))
    if pyfunc is None:
        verify(model, [], tried, max(ctx.params["tolerance"], TOLERANCE if model.is_object else 0))
    else:
        registration.try_batches(model, tried, ctx.params["tolerance"])
    stored = tried
    for name in (spec["name"] for spec in specs if not spec["nullable"] and tried[spec["name"]].null_count):
        stored = stored.filter(stored[name].is_valid())
    if pyfunc is not None:
        facts |= registration.serving_facts(model, pyfunc)
    if model.is_object:
        facts |= {"isolated": True, "library_versions": library_versions(model)}

    sample_uri = ctx.table(0).uri if ctx.has_input(0) else None

    def write(place: str) -> None:
        source, target = uris.join(upload, "model"), uris.join(place, model.file)
        with storage.open_read(source) as original, storage.open_write(target) as copy:
            shutil.copyfileobj(original, copy)
        scorer = {"file": None, "reason": f"an imported model is run by {predictor.library}"}
        copied, hashing = ImportedModel(place, model.sidecar), hash_files if may_run_code else None
        sidecar = facts | {"scorer": scorer} | ({"evaluated": sample_uri} if sample_uri else {})
        written, _ = write_deployment(place, copied, [], sidecar, stored, "python", None, hashing)
        for finding in describe_outside_files(written):
            ctx.warn("outside_files", finding["message"])

    ctx.progress(2, 3, "packing", at_once=True)
    uri = ctx.write_deployment(0, write)
    facts["positive"] = None if model.positive is None else label_text(model.positive)
    ctx.deployment(description(ctx, uri, facts | compare_with_pinned(ctx, model, sample_uri, SpacedRows())))
    checked = "a made-up row" if sample is None else f"{rows.num_rows} rows"
    print(f"packed {facts['name']}: {predictor.algorithm}, {rows.num_columns} inputs, tried on {checked}")


def read_grant(upload: str) -> bool:
    try:
        return json.loads(storage.read_bytes(uris.join(upload, "grant.json")))["may_run_code"] is True
    except FileNotFoundError:
        raise InvalidInput(
            "this run has no uploaded model; send one with `celeriac models register NAME FILE`"
        ) from None


def require_version(ctx: Context, predictor: Predictor, *, is_native_flavor: bool) -> None:
    if predictor.other_version is not None and not ctx.params["allow_other_version"]:
        raise InvalidInput(
            f"the model was saved with {predictor.library} {predictor.other_version} and may answer differently with "
            f"the worker's {predictor.version}; train it with that version, or pass --allow-other-version"
            + (PYFUNC_HINT if is_native_flavor else "")
        )


def read_sample(ctx: Context, predictor: Predictor) -> tuple[pa.Table | None, pa.ChunkedArray | None]:
    """The rows to try the model on, and the answers that are expected for them."""
    name = ctx.params["expected_col"]
    if not ctx.has_input(0):
        if name is not None:
            raise ctx.invalid("expected_col", "there is no sample to take it from")
        if predictor.stored is not None:
            return predictor.stored.rows, None
        return None if predictor.example is None else pa.Table.from_pandas(predictor.example), None
    sample = ctx.table(0).read().slice(0, ROWS)
    if sample.num_rows == 0:
        raise InvalidInput("the sample has no rows")
    if name is None:
        return sample, None
    if name not in sample.column_names:
        raise InvalidInput(f'the sample has no column "{name}"{did_you_mean(name, sample.column_names)}')
    return sample.drop_columns(name), sample.column(name)


def with_integers(model: ImportedModel, inputs: Inputs, rows: pa.Table, *, is_made_up: bool) -> Inputs:
    """The inputs, with the type `integer` where the model tells 1 from 1.0."""
    if model.is_object:
        return inputs  # It has recorded its types.
    if is_made_up and (known := model.estimator.integer_categories):
        rows, values = rows.take([0] * len(known)), pa.array(known, pa.float64())
        rows = pa.table({name: values if name in inputs.maybe_integers else rows[name] for name in rows.column_names})
    found = find_integer_inputs(model, rows, inputs.maybe_integers)
    return inputs._replace(columns=[replace(c, type="integer") if c.name in found else c for c in inputs.columns])


def choose_zeros(ctx: Context, model: ImportedModel, sample: pa.Table | None, expected: pa.ChunkedArray | None) -> str:
    """Whether the model reads a zero as a `value` or as `missing`. Expected answers settle it where they differ."""
    booster, given = model.estimator.booster, ctx.params["zeros"]
    if booster is None and given == "missing":
        raise ctx.invalid("zeros", "is only for an XGBoost model that reads the inputs directly")
    if booster is None or given is not None or any(column.categories for column in model.estimator.columns):
        return given or "value"

    def gives_expected(zeros: str) -> bool:
        probe = ImportedModel(model.uri, model.sidecar | {"imported": {"zeros": zeros}}, model.estimator)
        try:
            require_expected(probe, sample_scores(probe, sample, is_made_up=False), expected, ctx.params["tolerance"])
        except InvalidInput:
            return False
        return True

    if expected is not None:
        # If neither reading gives the expected answers, the check that follows says so.
        matching = [zeros for zeros in ("value", "missing") if gives_expected(zeros)]
        if len(matching) < 2:
            return next(iter(matching), "value")
    if sample is not None:
        sample_scores(model, sample, is_made_up=False)  # Names the row if the sample is not numeric.
    require_dense_training(ctx, booster, None if sample is None else model.matrix(sample).to_numpy(np.float64))
    return "value"


def model_facts(ctx: Context, predictor: Predictor, inputs: Inputs) -> dict[str, Any]:
    classes = class_names(predictor, ctx.params["classes"])
    types = {column.name: column.type for column in inputs.columns}
    positive, own = ctx.params["positive"], predictor.stored and predictor.stored.meaning["positive"]
    if positive is None and own is not None:
        positive = label_text(classes[predictor.classes.index(own)])
    return predictor.describe() | {
        "features": [{"name": name, "dtype": types[name]} for name in inputs.features],
        "classes": classes or None,
        "positive": positive_class(classes, positive),
        "fitted_on": ctx.table(0).uri if ctx.has_input(0) else None,
    }


def class_names(predictor: Predictor, given: list[str] | None) -> list[Any]:
    count = len(predictor.classes)
    if given is None and not predictor.needs_class_names:
        # JSON would round a long integer.
        return list(map(str, predictor.classes)) if any(map(is_long, predictor.classes)) else predictor.classes
    if count == 0:
        raise InvalidInput(f"classes were given, but the model's task is {predictor.task}")
    if given is None or len(given) != count or len(set(given)) != count:
        raise InvalidInput(
            f"the model has {count} classes; name each once, in the order of its probabilities (--class)"
        )
    return given


def positive_class(classes: list[Any], given: str | None) -> Any:
    if given is None:
        return classes[1] if len(classes) == 2 else None
    by_text = {label_text(label): label for label in classes}
    if given not in by_text:
        raise InvalidInput(f'the model has no class "{given}"; it has {", ".join(by_text) or "none"}')
    return by_text[given]


def lineage(ctx: Context, model: ImportedModel, inputs: Inputs, rows: pa.Table) -> dict[str, Any]:
    predictor, nullable = model.estimator, nullable_inputs(model, rows)
    has_scores = model.is_regression or predictor.has_probabilities or answers_labels(model)
    has_reference = ctx.has_input(0) and rows.num_rows >= LEAST_HISTOGRAM_ROWS
    specs = [
        {"name": c.name, **describe_type(c.type), "nullable": c.name in nullable}
        | ({"type": "number", "integer": True} if c.type == "integer" else {})
        for c in inputs.columns
    ]
    mark_long_inputs(specs, model, [])
    # A sample need not have every category, so only the model's own list can tell which ones are unknown.
    known = {c.name: c.categories for c in inputs.columns if c.categories and type_of(c.categories[0]) == c.type}
    note_categories(specs[MAX_INPUTS if has_reference else 0 :], known, known.get)
    scores = build_score_histogram(model, score_rows(model, rows), "sample") if has_reference and has_scores else None
    return {
        "name": ctx.params["name"],
        "description": ctx.params["description"],
        "signature": {
            "inputs": specs,
            "outputs": output_signature(model, has_probabilities=predictor.has_probabilities),
        },
        "classes": model.sidecar["classes"],
        **({"predict_fn": predictor.predict_fn} if predictor.predict_fn else {}),
        "metrics": {},
        "algorithm": predictor.algorithm,
        "params": model.read_params() | {"sha256": ctx.params["sha256"]},
        "data_hash": None,
        "library_versions": {
            "python": platform.python_version(),
            predictor.library.replace("-", "_"): predictor.version,
            **({"trained_with": predictor.other_version} if predictor.other_version else {}),
        },
        "tolerance": ctx.params["tolerance"],
        "score_histogram": scores,
        "input_histograms": build_input_histograms(rows, specs, known, known.get) if has_reference else [],
    }
