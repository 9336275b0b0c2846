"""What a worker asks of a Spark Connect server outside of an operator: `python -m celeriac.spark.control`.

The request is JSON on standard input, because the address may hold a token. The last line of the output is the answer,
or the cause of the failure when the exit code is 1.
"""

from __future__ import annotations

import contextlib
import importlib
import json
import platform
import sys
import uuid
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

from ..errors import OperatorError
from ..storage import storage, uris
from .failures import explained
from .parquet import spark_path
from .session import connect, prepare_store

if TYPE_CHECKING:
    from pyspark.sql import SparkSession


@contextlib.contextmanager
def _opened(remote: str, session_id: str | None = None) -> Iterator[SparkSession]:
    """In the client of Spark 4.0, a session is no context manager."""
    spark = connect(remote, session_id or str(uuid.uuid4()))
    try:
        yield spark
    finally:
        spark.stop()


def describe(remote: str) -> str:
    with _opened(remote) as spark:
        return f"Spark Connect {spark.version}"


def read_versions(remote: str) -> str:
    """The versions of the server and of this client, as JSON."""
    with _opened(remote) as spark:
        server = {"spark": spark.version, "java": "unknown"}
        with contextlib.suppress(Exception):  # A server may forbid reflection.
            [(server["java"],)] = spark.sql(
                "SELECT reflect('java.lang.System', 'getProperty', 'java.version')"
            ).collect()
    packages = {name: importlib.import_module(name).__version__ for name in ("numpy", "pandas", "pyarrow", "grpc")}
    client = {"client": importlib.import_module("pyspark.version").__version__, "packages": packages}
    return json.dumps(server | client | {"python": platform.python_version(), "executable": sys.executable})


def try_store(remote: str, path: str) -> str:
    """Lets the cluster write a table below `path`, which may be an s3:// URI, and looks for it from this machine."""
    folder = uris.join(path, f".check-{uuid.uuid4().hex}")
    storage.write_bytes(uris.join(folder, "question"), b"")
    try:
        with _opened(remote) as spark:
            prepare_store(spark, folder)
            spark.range(1).write.parquet(spark_path(uris.join(folder, "table")))
        store, key = storage.locate(folder)
        if not any(name.endswith(".parquet") for name in store.list(key)):
            raise OperatorError(f"what the cluster writes to {path} cannot be seen from this machine")
    finally:
        storage.remove_tree(folder)
    return f"the cluster writes to {path}"


def interrupt(remote: str, session_id: str, tag: str) -> str:
    """Ends the work of a session that another process opened, and releases the session."""
    with _opened(remote, session_id) as spark:
        try:
            return f"queries interrupted: {len(spark.interruptTag(tag))}"
        except Exception as error:
            if "INVALID_HANDLE.SESSION_" not in str(error):
                raise
            return "it had ended"


ACTIONS: dict[str, Callable[..., str]] = {
    "describe": describe,
    "read_versions": read_versions,
    "try_store": try_store,
    "interrupt": interrupt,
}


def main() -> int:
    request = json.load(sys.stdin)
    try:
        with explained():
            print(ACTIONS[request.pop("action")](**request))
    except (OperatorError, OSError) as error:
        print(error)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
