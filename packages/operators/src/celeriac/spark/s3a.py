"""Spark reaches an s3:// artifact store through Hadoop's S3A connector, with the cluster's own credentials."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from ..storage import uris
from ..storage.s3_settings import is_fips_endpoint, read_encryption

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

_ALGORITHMS = {"aws:kms": "SSE-KMS", "aws:kms:dsse": "DSSE-KMS"}


def configure(spark: SparkSession, uri: str) -> None:
    """Gives Spark the endpoint and the encryption that Python uses, unless Spark's configuration names its own."""
    if not uris.is_s3(uri):
        return

    def is_set(name: str) -> bool:
        return bool(spark.conf.get(f"spark.hadoop.fs.s3a.{name}", None))

    settings: dict[str, str] = {}
    endpoint = os.environ.get("AWS_ENDPOINT_URL_S3") or os.environ.get("AWS_ENDPOINT_URL")
    if endpoint and not is_set("endpoint"):
        region = os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION") or "us-east-1"
        is_path_style = "false" if is_fips_endpoint(endpoint) else "true"
        settings |= {"endpoint": endpoint, "endpoint.region": region, "path.style.access": is_path_style}
    encryption, key = read_encryption()
    if encryption and not is_set("encryption.algorithm") and not is_set("server-side-encryption-algorithm"):
        # Hadoop 3.3.1 knows only these names, and later versions still read them.
        settings["server-side-encryption-algorithm"] = _ALGORITHMS.get(encryption, encryption)
        settings["server-side-encryption.key"] = key
    for name, value in settings.items():
        if value and not is_set(name):
            spark.conf.set(f"fs.s3a.{name}", value)
