"""What makes two operators equal. A key is kept as named fields, so that a miss can say which of them differed."""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import hashlib
import json
from typing import Any

from ...connections.named_connections import load_named_connections
from ...context import Context
from ...environments.placement import prepare_step
from ...errors import InvalidInput
from ...manifests import registry
from ...manifests.ports import PYTHON_STEP
from ...masking.stored import find_in_file
from ...steps.source import read_bundle
from ...storage import references
from . import code
from .contents import Contents, digest

Fields = dict[str, str]

LONGEST_VALUE = 60
MOST_CHANGES = 10
HASH_ROUNDS = 100_000
# Every operator gets these values of its run, but they count only for an algorithm that reads them.
RUN_VALUES = {
    "parameters": "run.parameters",
    "run_context": "run.context",
    "datasets": "run.datasets",
    "is_dry_run": "run.is_dry_run",
}


class WatchedContext(Context):
    """Notes which values of the run an algorithm reads."""

    values_read: frozenset[str] = frozenset()

    def __getattribute__(self, name: str) -> Any:
        if name not in RUN_VALUES:
            return super().__getattribute__(name)
        # The parameters are looked up in `run_context`, which must not make the times of the run count too.
        read = self.values_read | {name}
        value = super().__getattribute__(name)
        self.values_read = read
        return value


def obstacle(manifest: dict[str, Any], params: dict[str, Any]) -> str | None:
    """Why no key can stand for what this operator does, or None."""
    if manifest.get("category") == "deploy" or any(port["type"] == "Deployment" for port in manifest["outputs"]):
        return "deploying or writing is a side effect"
    if manifest.get("category") == "read" and not _dataset_ids(manifest, params):
        return "it reads something other than a data set, which may have changed"
    if manifest["algo_name"] == PYTHON_STEP and not manifest["outputs"]:
        return "it has no outputs, so it runs for its side effects"
    if manifest["algo_name"] == PYTHON_STEP and params.get("mlflow"):
        return "logging to MLflow is a side effect"
    return None if manifest.get("deterministic") else f"{manifest['algo_name']} is not deterministic"


def runs_others(params: dict[str, Any]) -> bool:
    """Cross-validation and parameter search run a trainer and the steps upstream, which may be the user's own."""
    return "refit_steps" in params


def inner_obstacle(params: dict[str, Any], inputs: Contents) -> str | None:
    """An algorithm that runs inside another may do so in a fork, where nobody sees the modules that it imports."""
    if not runs_others(params):
        return None
    if params["refit_steps"] and PYTHON_STEP in inputs.step_algorithms:
        return "it may run a Python step inside itself"
    trainer = str(params.get("algorithm"))
    own = {name for name in (trainer, *inputs.step_algorithms) if not registry.is_builtin(name)}
    for manifest in registry.manifests(include_hidden=True) if own else []:
        name = manifest["algo_name"]
        is_repeated = params["refit_steps"] and any(port["type"] == "Transform" for port in manifest["inputs"])
        if name in own and (name == trainer or is_repeated):
            return f"it runs your own algorithm {name} inside itself"
    return None


def fields_of(task: dict[str, Any], algorithm: registry.Algorithm, params: dict[str, Any], inputs: Contents) -> Fields:
    manifest, wired = algorithm.manifest, task.get("inputs") or {}
    fields = {"algorithm": algorithm.name, "code": digest([algorithm.source_hash, manifest])}
    fields |= {f"params.{name}": _short(value, name) for name, value in params.items()}
    # The labels that a step spares are in its parameter `exclude` by now.
    if "exclude" not in params and (defaults := (task.get("datasets") or {}).get("defaults")):
        fields["defaults"] = digest(defaults)
    for data_id in _dataset_ids(manifest, params):
        # The URI of a data set holds the hash of its file, and the rest of the pin says how that is read.
        pin = (task.get("datasets") or {}).get(data_id)
        if pin and "uri" in pin:
            pin = pin | {"uri": references.make_relative(pin["uri"], task["artifact_root"])}
        fields[f"dataset.{data_id}"] = digest(pin)
    for port in manifest["inputs"]:
        if given := wired.get(str(port["index"])):
            name = f"inputs.{port['name']}"
            fields[f"{name}.{port['index']}" if name in fields else name] = inputs.digest_of(given)
    if algorithm.name == PYTHON_STEP and params["requirements"]:
        fields |= {f"requirements.{name}": each for name, each in prepare_step(params["requirements"]).versions.items()}
    if algorithm.name == PYTHON_STEP and params["bundle"]:
        # The operator's own file counts by its syntax tree, so that moving it to other lines keeps its results.
        with contextlib.suppress(InvalidInput, SyntaxError, RecursionError):  # The operator reports these itself.
            files = read_bundle(task["artifact_root"], params["bundle"])
            if isinstance(text := files.get(params["file"]), str):
                fields["params.bundle"] = digest(files | {params["file"]: ast.dump(ast.parse(text))})
    return fields | code.installed()


def connection_fields(ctx: Context) -> Fields:
    """Another server or account may give other data. The hash is slow, because it is stored and covers passwords."""
    fields = {}
    for name, connection in load_named_connections(ctx).items() if ctx.algo_name == PYTHON_STEP else ():
        definition = json.dumps(dataclasses.asdict(connection), sort_keys=True).encode()
        hashed = hashlib.pbkdf2_hmac("sha256", definition, f"celeriac connection {name}".encode(), HASH_ROUNDS)
        fields[f"connection.{name}"] = digest(hashed.hex())
    return fields


def run_fields(ctx: Context) -> Fields:
    return {field: _short(getattr(ctx, name)) for name, field in RUN_VALUES.items()}


def key_of(fields: Fields) -> str:
    return digest(sorted(fields.items()))


def changes(was: Fields, now: Fields) -> list[dict[str, str]]:
    """The fields that differ, with both values unless one is a digest."""
    found = []
    for field in now | was:
        values = {"was": was.get(field, "absent"), "is": now.get(field, "absent")}
        if values["was"] != values["is"]:
            is_readable = not any(value.startswith("sha256:") for value in values.values())
            found.append({"field": field, **(values if is_readable else {})})
    return found


def _short(value: Any, name: str = "") -> str:
    """Viewers see a short value when it changes, so one that holds a secret is hashed too."""
    text = json.dumps(value, ensure_ascii=False, default=str)
    return text if len(text) <= LONGEST_VALUE and not find_in_file("value.py", f"{name} = {text}") else digest(text)


def _dataset_ids(manifest: dict[str, Any], params: dict[str, Any]) -> list[str]:
    names = [name for name, spec in manifest["params"]["properties"].items() if spec.get("format") == "dataset-id"]
    return [str(params[name]) for name in names if params.get(name) is not None]
