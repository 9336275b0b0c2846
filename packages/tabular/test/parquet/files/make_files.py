"""Writes the Parquet files of these tests: `python make_files.py` in this directory, with pyarrow."""

import datetime
import decimal

import pyarrow as pa
import pyarrow.parquet as pq

plain = pa.table(
    {
        "编号": pa.array([1, 2, None], pa.int64()),
        "share": pa.array([0.5, None, None], pa.float32()),
        "flag": pa.array([True, False, True]),
        "day": pa.array([datetime.date(2026, 1, 31)] * 3),
        "at": pa.array(
            [datetime.datetime(2026, 1, 31, 10, 30)] * 3, pa.timestamp("us", "UTC")
        ),
        "nanos": pa.array([1, 2, 3], pa.timestamp("ns")),
        "time": pa.array([datetime.time(1, 2)] * 3),
        "price": pa.array([decimal.Decimal("1.25")] * 3, pa.decimal128(10, 2)),
        "name": pa.array(["a", None, "c"]),
        "kind": pa.array(["x", "y", "x"]).dictionary_encode(),
        "bytes": pa.array([b"a", b"b", b"c"]),
        "small": pa.array([1, 2, 3], pa.uint8()),
        "nothing": pa.array([None, None, None], pa.null()),
    }
)
pq.write_table(plain, "plain.parquet", row_group_size=2)
pq.write_table(plain.select(["name"]), "no-statistics.parquet", write_statistics=False)
pq.write_table(plain.slice(0, 0).select(["name"]), "no-rows.parquet")
pq.write_table(
    pa.table(
        {
            "a": [1],
            "list": [[1, 2]],
            "struct": [{"x": 1, "y": 2}],
            "0": pa.array([None], pa.int8()),
        }
    ),
    "nested.parquet",
)
pq.write_table(
    pa.Table.from_arrays([pa.array([1]), pa.array([2])], names=["a", "a"]),
    "repeated.parquet",
)
required = pa.schema([pa.field("a", pa.int32(), nullable=False)])
pq.write_table(
    pa.table({"a": [1, 2]}, schema=required), "required.parquet", write_statistics=False
)
exact = {
    "id": [2**53 + 1, 7],
    "__proto__": [float("inf"), float("nan")],
    "a.b": pa.array([-1, 1_500_000], pa.timestamp("us", "UTC")),
}
pq.write_table(pa.table(exact), "exact.parquet")
ledger = {
    "id": pa.array([10**30 + 1, -(10**30) - 2], pa.decimal128(38, 0)),
    "price": pa.array(
        [decimal.Decimal("19.99"), decimal.Decimal("-0.05")], pa.decimal128(9, 2)
    ),
    "opens": [datetime.time(9, 30), datetime.time(0, 0, 1, 250_000)],
    "took": pa.array([300, -90_001], pa.duration("s")),
    "lag": pa.array([1_500, None], pa.duration("ms")),
    # DuckDB and PostgreSQL write infinity as the largest number.
    "day": pa.array([2**31 - 1, 0], pa.date32()),
    "until": pa.array([2**63 - 1, 0], pa.timestamp("us")),
}
pq.write_table(pa.table(ledger), "ledger.parquet", store_decimal_as_integer=True)
for number, (start, end) in enumerate([(0, 3), (3, 3), (3, 20)]):
    numbers = pa.array(range(start, end), pa.int64())
    part = pa.table({"n": numbers, "text": numbers.cast(pa.string())})
    pq.write_table(
        part, f"part-{number}.parquet", row_group_size=1, write_page_index=True
    )
customers = pa.table(
    {
        "id": [f"c{n}" for n in range(40)],
        "age": [None if n == 1 else n % 7 for n in range(40)],
    }
)
for codec in ("snappy", "gzip", "brotli", "zstd", "lz4"):
    pq.write_table(customers, f"{codec}.parquet", compression=codec, row_group_size=30)
# These files are tiny, but expand to hundreds of megabytes.
rows = 30_000_000
runs = pa.chunked_array(
    [
        pa.array([None, 5, 6, None], pa.int8()),
        pa.repeat(pa.scalar(7, pa.int8()), rows - 4),
    ]
)
one_page = {"row_group_size": rows, "max_rows_per_page": rows, "compression": "zstd"}
for version in ("1.0", "2.0"):
    pq.write_table(
        pa.table({"n": runs}),
        f"one-page-v{version[0]}.parquet",
        data_page_version=version,
        **one_page,
    )
long = pa.table({"text": ["é" * 100_000_000, "short"]})
pq.write_table(long, "long-cell.parquet", compression="brotli", write_statistics=False)
