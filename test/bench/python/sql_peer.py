"""The peer of the SQL benchmark: COPY through psql, piped to and from pyarrow, with a Parquet file in between.

sql_peer.py URL FILE    copies the table source to FILE, and FILE to the table peer; prints the seconds of each
"""

from __future__ import annotations

import json
import resource
import subprocess
import sys
import time

import pyarrow as pa
import pyarrow.csv as pacsv
import pyarrow.parquet as pq

TYPES = {"price": pa.decimal128(12, 2), "ordered_at": pa.timestamp("us", "UTC"), "is_paid": pa.bool_()}


def read(psql: list[str], file: str) -> None:
    options = pacsv.ConvertOptions(
        column_types=TYPES,
        true_values=["t"],
        false_values=["f"],
        strings_can_be_null=True,
        quoted_strings_can_be_null=False,
    )
    with subprocess.Popen([*psql, "COPY source TO STDOUT (FORMAT csv, HEADER)"], stdout=subprocess.PIPE) as copy:
        table = pacsv.read_csv(copy.stdout, convert_options=options)
    if copy.returncode != 0:
        sys.exit("psql failed")
    pq.write_table(table, file)


def write(psql: list[str], file: str) -> None:
    with subprocess.Popen([*psql, "COPY peer FROM STDIN (FORMAT csv, HEADER)"], stdin=subprocess.PIPE) as copy:
        pacsv.write_csv(pq.read_table(file), copy.stdin)
    if copy.returncode != 0:
        sys.exit("psql failed")


def main(url: str, file: str) -> None:
    figures = {}
    for name, step in (("read_s", read), ("write_s", write)):
        started = time.monotonic()
        step(["psql", "--no-psqlrc", "--quiet", url, "--command"], file)
        figures[name] = time.monotonic() - started
    print(json.dumps(figures | {"peak_mib": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024}))


if __name__ == "__main__":
    main(*sys.argv[1:])
