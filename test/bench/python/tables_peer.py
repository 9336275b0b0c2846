"""DuckDB alone: makes a table, sorts it or exports it. Prints the milliseconds from connecting to the result."""

import sys
import time

import duckdb

STATEMENTS = {
    "make": """COPY (
        SELECT n AS id, hash(n) % 10000000 / 100 AS amount, 'customer ' || hash(n, 1) % 100000 AS customer,
            ['Lyon', 'Leeds', '北京'][n % 3 + 1] AS city, DATE '2020-01-01' + (n % 2000)::INT AS day,
            (hash(n, 2) % 80)::BIGINT AS age, hash(n, 3) / 2 ** 64 AS score, n % 7 = 0 AS is_late
        FROM range($2::BIGINT) AS t(n)
    ) TO $1""",
    "sort": "FROM read_parquet($1) ORDER BY amount DESC LIMIT 50 OFFSET $2::BIGINT",
    "export": "COPY (FROM read_parquet($1)) TO $2 (FORMAT csv)",
    "sorted_export": "COPY (FROM read_parquet($1) ORDER BY amount DESC) TO $2 (FORMAT csv)",
}

# The first statement with a parameter imports libraries, which a warm worker has loaded already.
duckdb.connect().execute("SELECT $1", ["warm"]).fetchall()
started = time.perf_counter()
database = duckdb.connect().execute("SET enable_progress_bar = false")
database.execute(STATEMENTS[sys.argv[1]], sys.argv[2:]).fetchall()
print((time.perf_counter() - started) * 1000)
