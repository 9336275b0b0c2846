"""Random draws of an exact number of rows. They depend on the seed and the row numbers, never on the partitions."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import pyarrow as pa

from .arrow import from_arrow, to_arrow
from .columns import unused_name
from .lazy import F, sql

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

BUCKET_BITS = 10


def by_mask(frame: DataFrame, row: Column, mask: np.ndarray) -> tuple[DataFrame, Column]:
    """The frame with working columns, and the condition for the rows whose place in `mask` is true."""
    words = np.packbits(np.pad(mask, (0, 64 - len(mask) % 64)), bitorder="little").view("<i8")
    index, bits = (unused_name(frame.columns, name) for name in ("word", "bits"))
    sent = from_arrow(frame.sparkSession, pa.table({index: np.arange(len(words)), bits: words}))
    joined = frame.join(F.broadcast(sent), F.shiftright(row, 6) == F.col(index), "left")
    return joined, F.bit_get(bits, (row % 64).cast("int")) == 1


def by_lot(frame: DataFrame, row: Column, stratum: Column, share: float, seed: int) -> tuple[DataFrame, Column]:
    """As `by_mask`, for the round(share * rows) rows of each stratum that have the lowest hashes of their numbers."""
    lot = F.xxhash64(F.lit(seed).cast("long"), row)
    key, highest = (unused_name(frame.columns, name) for name in ("stratum", "highest"))
    limits = _highest_lots(frame.select(stratum.alias("stratum"), lot.alias("lot")), share).toDF(key, highest)
    sent = from_arrow(frame.sparkSession, to_arrow(limits))
    return frame.join(F.broadcast(sent), stratum.eqNullSafe(F.col(key)), "left"), lot <= F.col(highest)


def _highest_lots(lots: DataFrame, share: float) -> DataFrame:
    """The last lot that is drawn in each stratum. Counts say which bucket holds it, and only that one is sorted."""
    lots = lots.withColumn("bucket", F.shiftright("lot", 64 - BUCKET_BITS))
    stratum = sql.Window.partitionBy("stratum")
    wanted = F.rint(F.sum("count").over(stratum) * share)
    before = F.sum("count").over(stratum.orderBy("bucket")) - F.col("count")
    deciding = (
        lots.groupBy("stratum", "bucket")
        .count()
        .withColumn("lacking", wanted - before)
        .where("lacking BETWEEN 1 AND count")
        .selectExpr("stratum AS its_stratum", "bucket AS its_bucket", "lacking")
    )
    return (
        lots.join(F.broadcast(deciding), F.expr("stratum <=> its_stratum AND bucket = its_bucket"))
        .withColumn("rank", F.row_number().over(stratum.orderBy("lot")))
        .where("rank = lacking")
        .select("stratum", "lot")
    )
