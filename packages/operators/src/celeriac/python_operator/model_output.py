"""Writes the model that a step has returned, with the facts that a built-in trainer records."""

from __future__ import annotations

import json
import os
import shutil
import tempfile
from pathlib import Path
from typing import Any

import pyarrow as pa

from ..artifacts import lineage, tables
from ..artifacts.model_signature import signature
from ..artifacts.models import write_model_sidecar
from ..artifacts.transforms import read_transform
from ..context import Context
from ..context.output_masking import holds_secret
from ..context.review import LEAKS
from ..dataframes.frame_notes import drop_rows
from ..drift.spaced_rows import SpacedRows
from ..environments.placement import AnyProgram
from ..errors import InvalidParams
from ..imported.model import ImportedModel
from ..imported.object_reader import read_object
from ..imported.objects.changed_features import Doubt, find_changed_feature
from ..imported.objects.features import Offer
from ..imported.objects.returned import Request, Returned, store_returned
from ..imported.predictor import Predictor
from ..learning.verdicts import judge_training
from ..serving.declared_inputs import declare_inputs, merge_declared, observe_zones
from ..serving.importing.sample_check import nullable_inputs
from ..steps.models import DescribedModel
from ..steps.source import Source
from ..storage import storage, uris
from ..tabular.columns import logical_type
from .csv_types import warn_of_lost_types
from .frame_inputs import choose_notes
from .mlflow_output import import_folder
from .tracked import keeping_refused

OFFERED_ROWS = 2_000
OFFERED_CELLS = 1_000_000
# The scheduler reads no sidecar of more than 1 MiB.
MOST_CATEGORY_BYTES = 256_000
_FORMS = {"series": "series", "polars_series": "series", "numpy": "array", "polars": "polars", "polars_lazy": "polars"}


def write_model(
    ctx: Context, port: dict[str, Any], program: AnyProgram, source: Source, versions: dict[str, str]
) -> None:
    """Raises InvalidParams or InvalidInput with the user's line."""
    offers = _draw_offers(ctx, source)
    with (
        tempfile.TemporaryDirectory(prefix="celeriac-model-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as scratch,
        keeping_refused(ctx, Path(scratch, "model")),
    ):
        file, params = Path(scratch, "model"), ctx.params
        is_script, as_lists = bool(params.get("script")), bool(params.get("list_answers"))
        request = Request(
            str(file), offers, params["target"], source, params["requirements"], versions, is_script, as_lists
        )
        returned: Returned = program.call("visit_model", port["name"], store_returned, request)
        for code, message in returned.warnings.items():
            ctx.warn(code, message)
        with returned.locating_errors():
            _refuse_secrets(ctx, file)
            if returned.offer is None:
                model, rows, offer = import_folder(ctx, file, offers, returned.given)
            else:
                (model, rows), offer = _load_object(read_object(file)), returned.offer
            nullable = nullable_inputs(model, rows)
            for feature in model.sidecar["features"]:
                feature["nullable"] = feature["name"] in nullable
            if returned.given.inputs or returned.given.strict:
                model.sidecar |= _declare(ctx, model, offer, returned.given)
        model.sidecar["doubts"] = doubts = _list_doubts(ctx, offer, source, model.features, returned.change)
        if not doubts and "poor_fit" in returned.warnings:
            doubts.append(Doubt(message=returned.warnings["poor_fit"]))
        if is_script and offer.port is not None:
            warn_of_lost_types(ctx, offer.port, offer.rows, model.features)
        target = model.sidecar["target"]
        if offer.port is not None and target in ctx.table(offer.port).schema.names and not model.is_clustering:
            labelled = ctx.table(offer.port), target
            judge_training(ctx, model.features, is_regression=not model.classes, labelled=labelled)
        ctx.review.settle("no input has the features and the label", LEAKS)
        _store(ctx, port["index"], file, model, offer, source)
    predicts = f', predicts "{target}"' if target else ""
    print(f"{port['name']}: {model.sidecar['algorithm']}, takes {', '.join(model.features[:50])}{predicts}")


def _declare(ctx: Context, model: ImportedModel, offer: Offer, given: DescribedModel) -> dict[str, Any]:
    """The rules name the columns of a request, from before the transforms that the model repeats."""
    table = None if offer.port is None else ctx.table(offer.port)
    chain = table.transforms if table else []
    accepted, declared = signature(model, list(map(read_transform, chain))), merge_declared(given.inputs)
    raw = tables.TableArtifact(tables.read_sidecar(chain[0])["fitted_on"]) if chain else table
    observe_zones(accepted["inputs"], raw or offer.rows, declared)
    declare_inputs(accepted, declared, is_strict=given.strict)
    return {"signature": accepted, "declared_inputs": declared}


def _list_doubts(ctx: Context, offer: Offer, source: Source, features: list[str], seen: Doubt | None) -> list[Doubt]:
    """The serving check cannot see these, because the DAG's own scores skip the same changes as a request."""
    wired = [port for port in ctx.ports("inputs") if ctx.has_input(port["index"])]
    if offer.port is not None:
        written = find_changed_feature(source, features, is_script=bool(ctx.params.get("script")))
        if change := written if written and written["is_rewritten"] else seen or written:
            ctx.warn("feature_changed", change["message"])
            return [change]
    elif any(port["type"] == "Table" and ctx.table(port["index"]).transforms for port in wired):
        message = (
            "the model's columns were not taken from an input, so it does not repeat the transforms before this "
            "step; requests must bring prepared values. Name the input's columns as features, without a sample"
        )
        ctx.warn("transforms_not_served", message)
        return [Doubt(message=message)]
    elif opaque := [port["name"] for port in wired if port["type"] in ("Files", "Object")]:
        message = (
            f'the input "{opaque[0]}" is not a table, so the model repeats no earlier operator, and no raw rows were '
            "checked; requests must bring values as the fit got them. To serve those operators, pass a table"
        )
        return [Doubt(message=message)]
    return []


def _refuse_secrets(ctx: Context, file: Path) -> None:
    """Neither kind of archive is compressed. A pickle with a mask inside would not load."""
    if holds_secret(ctx, file):
        raise InvalidParams("the model or its code holds a secret; keep connections and keys out of both")


def _draw_offers(ctx: Context, source: Source) -> list[Offer]:
    offers = []
    for port in ctx.ports("inputs"):
        if port["type"] == "Table" and ctx.has_input(index := port["index"]) and ctx.table(index).schema.names:
            table = ctx.table(index)
            count = max(50, min(OFFERED_ROWS, OFFERED_CELLS // len(table.schema)))
            rows = SpacedRows()(table, table.schema.names, [], count)
            # The types that the step got depend on gaps and categories anywhere in a column.
            gappy = {column["name"] for column in table.sidecar["columns"] if column.get("nulls") != 0}
            whole = [
                field.name
                for field in table.schema
                if pa.types.is_dictionary(field.type)
                or pa.types.is_decimal(field.type)
                or (field.name in gappy and (pa.types.is_integer(field.type) or pa.types.is_boolean(field.type)))
            ]
            notes = drop_rows(choose_notes(ctx, index, table.read(whole), source, is_quiet=True))
            offers.append(Offer(port["name"], rows, notes, table.rows, _FORMS.get(port.get("as", ""), "frame"), index))
    return offers


def _load_object(predictor: Predictor) -> tuple[ImportedModel, pa.Table]:
    """Loads the stored copy as a predict worker will, so that a model that would not survive fails in its own step."""
    stored = predictor.stored
    assert stored is not None
    imported = {"file": "imported.object.zip", **stored.start()}
    stored.require_own_answers()
    features, room = list[dict[str, Any]](), MOST_CATEGORY_BYTES
    for column in predictor.columns:
        features.append({"name": column.name, "dtype": logical_type(stored.rows[column.name].type)})
        if column.categories and (size := len(json.dumps(column.categories))) <= room:
            features[-1]["categories"], room = column.categories, room - size
    facts = {"features": features, "target": stored.description["target"], "positive": stored.meaning["positive"]}
    return ImportedModel("", predictor.describe() | facts | {"imported": imported}, predictor), stored.rows


def _store(ctx: Context, port: int, file: Path, model: ImportedModel, offer: Offer, source: Source) -> None:
    facts = model.sidecar
    facts["imported"] |= {"may_run_code": True, "is_from_step": True}
    if facts["task"] == "classification":
        facts["task"] = "binary_classification" if len(model.classes) == 2 else "multiclass_classification"
    if offer.port is None:
        # Deployment and drift need rows to refer to, and no input has them.
        names = ("run_id", "operator_id", "attempt", "algo_name")
        maker = {"transforms": [], "created_by": {name: getattr(ctx, name) for name in names}}
        sidecar = tables.write_table(ctx.outputs.place(f"sample-{port}"), offer.rows.select(model.features), maker)
        uri, transforms, learning = ctx.outputs.uri(f"sample-{port}"), [], dict[str, Any]()
    else:
        table = ctx.table(offer.port)
        uri, sidecar, transforms = table.uri, table.sidecar, table.transforms
        learning = {"kind": "rows" if model.is_clustering else "model", "rows": lineage.rows_of(sidecar)}
        learning["is_own_code"] = True
    facts |= {"fitted_on": uri, "data_hash": sidecar.get("data_hash"), "rows": offer.total_rows}
    # Viewers see the parameters of a version, and a text may be a secret.
    params = {name: value for name, value in source["params"].items() if isinstance(value, (int, float))}
    facts |= {
        "transforms": transforms,
        "params": model.read_params() | params,
        "metrics": {},
        "compat": [],
        "summary": {},
    }

    def write(place: str, origin: dict[str, Any]) -> None:
        with file.open("rb") as original, storage.open_write(uris.join(place, model.file)) as copy:
            shutil.copyfileobj(original, copy)
        write_model_sidecar(place, {model.file: file.stat().st_size}, facts | origin)

    ctx.write_model_by(port, write, learning)
