"""A query of Spark SQL over the wired tables and those of the cluster's catalog."""

from __future__ import annotations

import re

from ..context import Context
from ..data.permissions import require_language
from ..errors import InvalidInput
from ..spark import catalog
from ..spark.failures import explained
from ..spark.session import session
from ..spark.tables import read_wired, write_table


def run(ctx: Context) -> None:
    require_language(ctx, "query", "sql")
    spark, names = session(ctx), set()
    for port, frame in read_wired(ctx).items():
        frame.createOrReplaceTempView(f"t{port + 1}")
        names.update(frame.columns)
    spark.conf.set("spark.sql.runSQLOnFiles", False)  # Files are read by algo_dc_read_file, within the read roots.
    spark.conf.set("spark.sql.caseSensitive", len({name.lower() for name in names}) < len(names))
    try:
        with explained():
            # Only a query can define a view, so Spark's own parser refuses DROP, INSERT and SET.
            spark.sql(f"CREATE OR REPLACE TEMPORARY VIEW celeriac_query AS\n{ctx.params['query']}")
    except InvalidInput as problem:
        message = re.sub(r"line (\d+)(?=,? pos)", lambda found: f"line {int(found[1]) - 1}", problem.message)
        advice = "; it must be one query, such as SELECT * FROM t1" if "PARSE_SYNTAX_ERROR" in message else ""
        raise ctx.invalid("query", message + advice) from problem
    result, sources = spark.table("celeriac_query"), catalog.locate_sources(spark, "celeriac_query")
    for name, location in sources.items():
        catalog.require_complete(spark, name, location)
    # Serving cannot repeat a query, so a model downstream takes the columns as they leave it.
    ctx.metric("rows", write_table(ctx, 0, result, facts={"transforms": []}).rows)
    for name, location in sources.items():
        catalog.require_complete(spark, name, location)
    ctx.metric("columns", len(result.columns))
