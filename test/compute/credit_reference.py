"""The metrics of the credit pipeline by spark.ml alone, as JSON: credit_reference.py FILE FEATURE..."""

import json
import sys

from pyspark.ml.classification import LogisticRegression
from pyspark.ml.evaluation import BinaryClassificationEvaluator, MulticlassClassificationEvaluator
from pyspark.ml.feature import VectorAssembler
from pyspark.sql import SparkSession

file, *features = sys.argv[1:]
settings = {"spark.ui.enabled": "false", "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
with SparkSession.builder.master("local[1]").config(map=settings).getOrCreate() as spark:
    rows = spark.read.csv(file, header=True, inferSchema=True).withColumnRenamed("default.payment.next.month", "label")
    rows = VectorAssembler(inputCols=features, outputCol="features").transform(rows)
    training, test = rows.where("ID % 5 != 0").cache(), rows.where("ID % 5 = 0")
    estimator = LogisticRegression(regParam=1 / training.count(), standardization=False, tol=1e-12, maxIter=25)
    scored = estimator.fit(training).transform(test).cache()
    metrics = {
        "auc": BinaryClassificationEvaluator(numBins=0).evaluate(scored),
        "accuracy": MulticlassClassificationEvaluator(metricName="accuracy").evaluate(scored),
        "log_loss": MulticlassClassificationEvaluator(metricName="logLoss").evaluate(scored),
    }
print(json.dumps(metrics))
