"""The peer of the compute benchmark's pipeline: read, fill, one-hot, train, predict and evaluate in one PySpark script.

    spark_pipeline.py FILE [sc://HOST:PORT]

It writes no table and no model, and prints the AUC.
"""

import sys

from pyspark.ml import Pipeline
from pyspark.ml.classification import LogisticRegression
from pyspark.ml.evaluation import BinaryClassificationEvaluator
from pyspark.ml.feature import OneHotEncoder, StringIndexer, VectorAssembler
from pyspark.sql import SparkSession
from pyspark.sql import functions as F  # noqa: N812

GAPS, CATEGORIES, LABEL = (
    ["LIMIT_BAL", "AGE"],
    ["SEX", "EDUCATION", "MARRIAGE"],
    "defaults",
)


def run(spark: SparkSession, file: str) -> float:
    rows = spark.read.csv(file, header=True, inferSchema=True)
    count, *medians = rows.agg(F.count("*"), *map(F.median, GAPS)).first()
    rows = rows.withColumns(
        {name: F.coalesce(name, F.lit(medians[i])) for i, name in enumerate(GAPS)}
    )
    indexes, vectors = (
        [f"{name}_index" for name in CATEGORIES],
        [f"{name}_vector" for name in CATEGORIES],
    )
    numbers = [name for name in rows.columns if name not in [*CATEGORIES, LABEL]]
    stages = [
        StringIndexer(inputCols=CATEGORIES, outputCols=indexes),
        OneHotEncoder(inputCols=indexes, outputCols=vectors, dropLast=False),
        VectorAssembler(inputCols=[*numbers, *vectors], outputCol="features"),
        LogisticRegression(
            labelCol=LABEL, regParam=1 / count, standardization=False, tol=1e-4
        ),
    ]
    scored = Pipeline(stages=stages).fit(rows).transform(rows)
    return BinaryClassificationEvaluator(labelCol=LABEL, numBins=0).evaluate(scored)


if __name__ == "__main__":
    builder = (
        SparkSession.builder.remote(sys.argv[2])
        if len(sys.argv) > 2
        else SparkSession.builder
    )
    with builder.getOrCreate() as session:
        print("auc:", run(session, sys.argv[1]))
