"""Spark reaches an s3:// artifact store through Hadoop's S3A connector, with the cluster's own credentials."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from ..artifacts import uris

if TYPE_CHECKING:
    from pyspark.sql import SparkSession


def set_endpoint(spark: SparkSession, store_uri: str) -> None:
    """Sends Spark to the same server as Python, unless Spark's configuration names one."""
    endpoint = os.environ.get("AWS_ENDPOINT_URL_S3") or os.environ.get("AWS_ENDPOINT_URL")
    if not uris.is_s3(store_uri) or not endpoint or spark.conf.get("spark.hadoop.fs.s3a.endpoint", None):
        return
    region = os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION") or "us-east-1"
    for name, value in {"endpoint": endpoint, "endpoint.region": region, "path.style.access": "true"}.items():
        if not spark.conf.get(f"spark.hadoop.fs.s3a.{name}", None):
            spark.conf.set(f"fs.s3a.{name}", value)
