"""Measures that depend on the order of all rows: exact, and without bringing the rows to one machine."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from ..arrow import to_arrow
from ..lazy import F

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

ONE_TASK_ROWS = 500_000
# It never falls as the value rises. Each doubling has 256 ranges, so tiny scores of rare events are spread too.
_RANGE = "if(value = 0, 0, signum(value) * floor(256 * (log2(abs(value)) + 1100)))"


def running_sums(frame: DataFrame, sums: Sequence[str], rows: int | None = None) -> DataFrame:
    """One row per `key` and `value`. For each column `s` of `sums` it has the sum at this value, `s_upto` (the sum up
    to and with this value) and `s_all` (the sum of the key).

    A window over a whole key would run in one task. So windows run within ranges of values, and over their totals.
    That takes several more stages, so it is not done if the table is known to have few `rows`.
    """
    added = [F.sum(name).alias(name) for name in sums]
    if rows is not None and rows <= ONE_TASK_ROWS:
        ends = {"upto": "CURRENT ROW", "all": "UNBOUNDED FOLLOWING"}
        window = "PARTITION BY key ORDER BY value ROWS BETWEEN UNBOUNDED PRECEDING AND"
        running = (f"sum({name}) OVER ({window} {end}) AS {name}_{kind}" for name in sums for kind, end in ends.items())
        return frame.repartition("key").groupBy("key", "value").agg(*added).selectExpr("*", *running)
    values = frame.groupBy("key", "value").agg(*added).withColumn("part", F.expr(_RANGE))
    earlier = "PARTITION BY key ORDER BY part ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING"
    parts = values.groupBy("key", "part").agg(*added)
    offsets = parts.selectExpr(
        "key",
        "part",
        *(f"coalesce(sum({name}) OVER ({earlier}), 0) AS {name}_before" for name in sums),
        *(f"sum({name}) OVER (PARTITION BY key) AS {name}_all" for name in sums),
    )
    within = "PARTITION BY key, part ORDER BY value"
    upto = (f"{name}_before + sum({name}) OVER ({within}) AS {name}_upto" for name in sums)
    return values.join(offsets, ["key", "part"]).selectExpr("*", *upto)


def rank_measures(scored: DataFrame, kept: str = "false", rows: int | None = None) -> dict[int, dict[str, Any]]:
    """auc, ks, ap and `points` of each `key` that has both classes, from `truth`, `score` and `weight`.

    Points are the distinct scores for which the SQL condition `kept` holds, falling, with the running sums of `n`
    (rows), `pos` and `neg` (weights).
    """
    weights = "if(truth, weight, 0) AS pos", "if(truth, 0, weight) AS neg"
    ranked = running_sums(scored.selectExpr("key", "-score AS value", "1 AS n", *weights), ["n", "pos", "neg"], rows)
    point = "struct(n_upto, pos_upto, neg_upto, n, pos, neg, abs(value) AS score)"
    measures = (
        "sum(neg / neg_all * (pos_upto - pos / 2) / pos_all) AS auc",
        "greatest(0, max(pos_upto / pos_all - neg_upto / neg_all)) AS ks",
        "sum(pos / pos_all * try_divide(pos_upto, pos_upto + neg_upto)) AS ap",
        f"sort_array(collect_list(if({kept}, {point}, NULL))) AS points",
    )
    found = ranked.where("pos_all > 0 AND neg_all > 0").groupBy("key").agg(*map(F.expr, measures))
    return {row["key"]: row for row in to_arrow(found).to_pylist()}


def weighted_median(frame: DataFrame) -> float:
    """The median of `value` by `weight`; the mean of two values where half of the weight lies on either side."""
    ranked = running_sums(frame.withColumn("key", F.lit(0)), ["weight"])
    lower, upper = (f"min(value) FILTER (WHERE weight_upto {sign} weight_all / 2)" for sign in (">=", ">"))
    [[median]] = ranked.selectExpr(f"({lower} + {upper}) / 2").collect()
    return median
