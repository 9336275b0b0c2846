"""Each use of a private name of PySpark works on a classic session. None starts a Spark job, to keep this quick."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from pyspark import SparkConf
from pyspark.errors import ParseException
from pyspark.errors.exceptions import captured
from pyspark.sql import SparkSession

from celeriac.spark import application, failures
from celeriac.spark.places import HadoopStore
from celeriac.spark.user_files import ship_modules
from connect_server import ENVIRONMENT, SETTINGS


def test_the_private_names_of_pyspark_work(tmp_path):
    # Other tests use Spark Connect, and PySpark cannot have both kinds of session in one process.
    env = {name: value for name, value in os.environ.items() if not name.startswith("SPARK_")}
    env |= ENVIRONMENT | {"PYTHONPATH": str(Path(__file__).parents[1] / "src")}
    command = [sys.executable, __file__]
    ended = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr


def check_hadoop_store(spark):
    store, key = HadoopStore(spark, Path.cwd().as_uri()), Path("receipt").absolute().as_uri()
    store.put(key, b"written")
    assert store.open_read(key).read() == b"written"


def check_shipped_modules(spark):
    with ship_modules(spark, {"rates.py": b""}, is_connect=False):
        assert len(spark.sparkContext._python_includes) == 1
    assert spark.sparkContext._python_includes == []


def check_sql_states(spark):
    with pytest.raises(ParseException) as caught:
        spark.sql("SELEC")
    assert "42601" in failures._find_sql_states(caught.value)
    without_origin = captured.UnknownException.__new__(captured.UnknownException)
    with pytest.warns(UserWarning, match="_origin"):
        failures._find_sql_states(without_origin)


def check_shared_context(spark):
    jvm, running = application._find_context()
    assert jvm.JavaSparkContext(running).appName() == spark.sparkContext.appName
    assert SparkConf(_jconf=running.getConf()).get("spark.master") == SETTINGS["spark.master"]


def check_names_for_spark_3(spark):
    """Only Spark 3.5 runs the code that uses these."""
    frame = spark.range(1)
    assert callable(frame._collect_as_arrow)
    assert frame.id._jc.toString() == "id"


if __name__ == "__main__":
    settings = SETTINGS | {"spark.sql.catalogImplementation": "in-memory"}
    with SparkSession.builder.config(map=settings).getOrCreate() as session:
        check_hadoop_store(session)
        check_shipped_modules(session)
        check_sql_states(session)
        check_shared_context(session)
        check_names_for_spark_3(session)
