"""Label encoding on Spark: algo_dc_label_encode beside two functions that look values up in a template file.

  per_row   a Python function that reads the file and builds the dictionary for every row
  closure   a Python function that carries a dictionary which was built once
  broadcast the operator's encoding alone
  operator  the whole operator: also its parameters, transform, statistics and commit

Each reads Parquet and writes Parquet in one warm local session, and its codes are checked. per_row gets fewer rows,
so compare rows_per_s. Needs a Python with pyspark, and Java. Prints one JSON line per form.
"""

from __future__ import annotations

import argparse
import json
import os
import platform
import statistics
import sys
import tempfile
import time
import uuid
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.sql import DataFrame, SparkSession, functions

OPERATORS = Path(__file__).resolve().parents[3] / "packages" / "operators"
sys.path[:0] = [str(OPERATORS / folder) for folder in ("src", "tests", "tests_spark")]

from celeriac.storage import uris  # noqa: E402
from celeriac.artifacts.tables import TableArtifact  # noqa: E402
from celeriac.spark import parquet, transforms  # noqa: E402
from celeriac.transforms import LabelEncode  # noqa: E402
from connect_server import ENVIRONMENT, SETTINGS  # noqa: E402
from spark_workspace import SparkWorkspace  # noqa: E402
from workspace import Reference  # noqa: E402

CORES = os.cpu_count() or 1
WARM_UP_ROWS = 200

# Encodes a table, and returns the folder of the result.
Form = Callable[[Reference], Path]


def dictionary_of(file: Path) -> dict[str, int]:
    return {line: index for index, line in enumerate(file.read_text(encoding="utf-8").splitlines())}


def forms(spark: SparkSession, workspace: SparkWorkspace, template: list[str]) -> dict[str, Form]:
    file = workspace.root / "template.txt"
    file.write_text("\n".join(template), encoding="utf-8")

    def written(encode: Callable[[DataFrame], DataFrame]) -> Form:
        def form(table: Reference) -> Path:
            folder = workspace.root / uuid.uuid4().hex
            encode(parquet.read_parts(spark, TableArtifact(table["uri"]).parts)).write.parquet(str(folder))
            return folder

        return form

    def by_function(find: Callable[[str], int]) -> Form:
        return written(lambda frame: frame.withColumn("interest", functions.udf(find, "long")("interest")))

    def operator(table: Reference) -> Path:
        return uris.to_path(workspace.run("algo_dc_label_encode", {"template": template}, table).out()["uri"])

    once = dictionary_of(file)
    options = {"unknown": "code", "unknown_code": -1, "inverse": False, "suffix": None}
    transform = LabelEncode({"columns": [{"name": "interest", "dtype": "string", "values": template}], **options})
    return {
        "per_row": by_function(lambda value: dictionary_of(file).get(value, -1)),
        "closure": by_function(lambda value: once.get(value, -1)),
        "broadcast": written(lambda frame: transforms.apply(transform, frame)),
        "operator": operator,
    }


def sample(workspace: SparkWorkspace, template: list[str], rows: int) -> tuple[Reference, np.ndarray]:
    """A table with a part for each core, and its codes."""
    codes = np.random.default_rng(0).integers(-1, len(template), rows)
    table = pa.table({"interest": pa.array(["unknown", *template]).take(codes + 1)})
    return workspace.table_in_parts(table, *(rows * part // CORES for part in range(1, CORES))), codes


def seconds(form: Form, table: Reference, codes: np.ndarray) -> float:
    started = time.perf_counter()
    folder = form(table)
    taken = time.perf_counter() - started
    found = pa.concat_tables(pq.read_table(part) for part in sorted(folder.glob("*.parquet")))
    np.testing.assert_array_equal(found["interest"].to_numpy(), codes)
    return taken


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for flag, default in {"--rows": 5_000_000, "--entries": 10_000, "--naive-rows": 6_000, "--rounds": 3}.items():
        parser.add_argument(flag, type=int, default=default, help=f"default: {default}")
    given = parser.parse_args()
    template = [f"兴趣{i // 1000}-类别{i // 100}-主题{i // 10}-条目{i}" for i in range(given.entries)]
    os.environ.update(ENVIRONMENT)
    # The tests' options for Java shorten its start and slow down long work.
    settings = SETTINGS | {"spark.master": f"local[{CORES}]", "spark.driver.extraJavaOptions": ""}
    with tempfile.TemporaryDirectory() as root, SparkSession.builder.config(map=settings).getOrCreate() as spark:
        workspace = SparkWorkspace(Path(root), None)
        samples = {rows: sample(workspace, template, rows) for rows in (WARM_UP_ROWS, given.naive_rows, given.rows)}
        for name, form in forms(spark, workspace, template).items():
            rows = given.naive_rows if name == "per_row" else given.rows
            seconds(form, *samples[WARM_UP_ROWS])
            median = statistics.median(seconds(form, *samples[rows]) for _ in range(given.rounds))
            line = {
                "bench": f"label_encoding/{name}",
                "rows": rows,
                "entries": given.entries,
                "seconds": round(median, 2),
                "rows_per_s": round(rows / median),
                "cores": CORES,
                "spark": spark.version,
                "python": platform.python_version(),
            }
            print(json.dumps(line), flush=True)


if __name__ == "__main__":
    main()
