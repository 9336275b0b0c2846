"""Reads files in each way that a worker can. The jobs come as JSON on standard input, and the results go to a file."""

import json
import sys
from pathlib import Path
from unittest.mock import patch

import pyarrow as pa

from celeriac.artifacts.tables import TableArtifact
from celeriac.data.dataset_chunks import DatasetChunks, TypeInference
from celeriac.errors import InvalidInput, InvalidParams
from celeriac.data.files import text_blocks
from celeriac.runner.operator_task import execute
from celeriac.tabular.reading import ARROW_TYPES

ROOT = Path(sys.argv[1])
TYPE_NAMES = {kind: name for name, kind in ARROW_TYPES.items()}


def as_json(value):
    if hasattr(value, "isoformat"):
        return value.isoformat()
    is_inexact = (isinstance(value, int) and abs(value) >= 2**53) or value in (
        float("inf"),
        float("-inf"),
    )
    return str(value) if is_inexact else value


def describe(table):
    return [
        [
            field.name,
            TYPE_NAMES[field.type],
            *map(as_json, table[field.name].to_pylist()),
        ]
        for field in table.schema
    ]


def run_read_file(name, params, pin=None):
    task = {
        "run_id": "run",
        "operator_id": name,
        "attempt": 1,
        "algo_name": "algo_local_read_file",
        "params": params,
    }
    places = {
        "artifact_root": ROOT.as_uri(),
        "output_prefix": (ROOT / "runs" / "run" / name / "1").as_uri(),
    }
    try:
        result = execute(
            task | places | {"inputs": {}, "datasets": {"1": pin} if pin else {}}
        )
    except (InvalidInput, InvalidParams) as problem:
        return {"refused": problem.details.get("line"), "message": problem.message}
    table = TableArtifact(result["outputs"]["0"]["uri"]).read()
    return {"table": describe(table), "warnings": result.get("warnings", [])}


def read_in_small_blocks(name, params):
    with patch.object(text_blocks, "BLOCK_BYTES", 23):
        return run_read_file(name, params)


def read_for_batch(pin):
    source = DatasetChunks(pin, 2)
    inference, parts = (
        TypeInference(source, source.names),
        list(source.read(source.names)),
    )
    for part in parts:
        inference.add(part)
    return {
        "table": describe(
            pa.concat_tables(
                [inference.schema().empty_table(), *map(inference.apply, parts)]
            )
        )
    }


def read(number, path, params, pin):
    ways = {
        "path": run_read_file(f"path-{number}", params | {"uri": path}),
        "folder": run_read_file(
            f"folder-{number}", params | {"uri": str(Path(path).parent)}
        ),
        "blocks": read_in_small_blocks(f"blocks-{number}", params | {"uri": path}),
    }
    if pin:
        ways |= {
            "dataset": run_read_file(f"dataset-{number}", {"data_id": 1}, pin),
            "batch": read_for_batch(pin),
        }
    return ways


results = [read(number, **job) for number, job in enumerate(json.load(sys.stdin))]
(ROOT / "results.json").write_text(json.dumps(results))
