"""Tables of Spark's catalog, such as those of a Hive metastore, and which of them documents may name."""

from __future__ import annotations

import contextlib
import os
import re
from typing import TYPE_CHECKING, NamedTuple

from ..context import Context
from ..data.files.buckets import WRITING_MARKER, refuse_incomplete
from ..errors import InvalidInput, StoreRefused
from .columns import quoted
from .places import open_store, to_uri

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

READ_VARIABLE, WRITE_VARIABLE = "CELERIAC_READ_TABLES", "CELERIAC_WRITE_TABLES"
NO_METASTORE = (
    'this Spark session has no Hive catalog; set "spark.sql.catalogImplementation": "hive" in the conf of the '
    "platform or on the Connect server, and name the metastore in hive-site.xml or spark.hadoop.hive.metastore.uris"
)


class Description(NamedTuple):
    """`facts` are the details of DESCRIBE, such as Type, Provider and Location."""

    partition_columns: list[str]
    facts: dict[str, str]


def permitted_table(ctx: Context, variable: str) -> str:
    """The parameter `table` in lower case. Raises InvalidParams unless the variable lists it."""
    name: str = ctx.params["table"].lower()
    if not re.fullmatch(r"\w+(\.\w+){1,2}", name, re.ASCII):
        raise ctx.invalid("table", "must be database.table, made of letters, digits and _")
    database = name.rpartition(".")[0]
    if {name, f"{database}.*"}.isdisjoint(re.split(r"[,\s]+", os.environ.get(variable, "").lower())):
        raise ctx.invalid(
            "table",
            f"{name} is not listed in {variable}; an administrator allows it by adding {name} or {database}.* there, "
            "on the workers",
        )
    return name


def has_metastore(spark: SparkSession) -> bool:
    return str(spark.conf.get("spark.sql.catalogImplementation", "in-memory")) == "hive"


def quote_table(name: str) -> str:
    return ".".join(map(quoted, name.split(".")))


def describe(spark: SparkSession, subject: str) -> Description:
    """`subject` is a quoted table, with or without a PARTITION clause. Of a repeated fact, the first is kept."""
    section, found = "", Description([], {})
    for key, value, _ in spark.sql(f"DESCRIBE TABLE EXTENDED {subject}").collect():
        if not value and key.startswith("# "):
            section = key
        elif section == "# Partition Information" and key not in ("", "# col_name"):
            found.partition_columns.append(key)
        elif section.startswith(("# Detailed", "# Storage")):
            found.facts.setdefault(key, value)
    return found


def locate_sources(spark: SparkSession, view: str) -> dict[str, str | None]:
    """The location of each table of the session's catalog that a view reads, also through other views."""
    plan = spark.sql(f"EXPLAIN EXTENDED SELECT * FROM {view}").collect()[0][0]
    names = sorted(set(re.findall(r"(?m)^[\s:+-]*SubqueryAlias spark_catalog\.(\w+\.\w+)$", plan)))
    return {name: describe(spark, quote_table(name)).facts.get("Location") for name in names}


def require_complete(spark: SparkSession, name: str, location: str | None) -> None:
    """Refuses a table while `algo_dc_write` moves its files. A location that only Spark can reach is not checked."""
    is_incomplete = False
    with contextlib.suppress(InvalidInput, StoreRefused, OSError, ImportError):
        if location:
            store, key = open_store(spark, to_uri(location))
            is_incomplete = store.exists(f"{key}/{WRITING_MARKER}")
    if is_incomplete:
        raise refuse_incomplete(name)
