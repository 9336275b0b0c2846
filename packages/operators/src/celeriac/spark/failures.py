"""What Spark raises, as one message with the cause and a verdict on another attempt."""

from __future__ import annotations

import contextlib
import re
import warnings
from collections.abc import Iterator, Sequence

from ..errors import ArtifactNotFound, InvalidInput, OperatorError, PlatformUnavailable, StoreRefused

CAUSE_LIMIT = 1000
CAUSE_DEPTH = 10
_LIBRARIES = ("pyspark", "py4j", "grpc")
_LOST = re.compile(
    r"StatusCode\.(UNAVAILABLE|DEADLINE_EXCEEDED)|\[RETRIES_EXCEEDED|\[NO_ACTIVE_SESSION|\[INVALID_HANDLE\."
    r"|\[RESPONSE_ALREADY_RECEIVED|incorrect server side session|stopped SparkContext"
    r"|SparkContext (was|has been) shut ?down|Master removed our application|Answer from Java side is empty"
)
_GONE = re.compile(r"\[(PATH_NOT_FOUND|FAILED_READ_FILE\.FILE_NOT_EXIST)\]|SparkFileNotFoundException")
_NO_S3A = re.compile(
    r"Class org\.apache\.hadoop\.fs\.s3a\.S3AFileSystem not found|No FileSystem for scheme:? \"?s3a"
    r"|NoClassDefFoundError: (com/amazonaws|software/amazon/awssdk)/"
)
_NO_CREDENTIALS = re.compile(r"s3a\.auth\.NoAuthWithAWSException|No AWS Credentials provided")
# SQL's classes of states for what is not supported, for faults of the data, and for faults of the statement.
_LASTING = re.compile(
    r"SQLSTATE: (0A|21|22|42)|\[USER_RAISED_EXCEPTION\]|requirement failed"
    # This is `raise_error` on Spark 3.5.
    r"|java\.lang\.RuntimeException: .*\n\s+at org\.apache\.spark\.sql\.catalyst\.expressions\.(Generated|RaiseError)"
)
_STATEMENT_FAULT = "42000"
_JAVA_EXCEPTION = re.compile(r"([a-z]\w*\.){2,}\w+(Exception|Error)\b")
_WRAPPER = re.compile(
    r"^(An error occurred while calling \S+\s*: |Job aborted due to stage failure: (.*?executor \w+\): )?"
    r"|\(?([a-z]\w*\.)+\w+Exception(\) |: )|\[USER_RAISED_EXCEPTION\] )+"
)
_DETAIL = re.compile(r"\n\s+at |\n+JVM stacktrace:|\n+Driver stacktrace:|\n+== |;\n")
_PYTHON_ERROR = re.compile(r"^[\w.]+(?:Error|Exception): .*", re.MULTILINE)


@contextlib.contextmanager
def explained() -> Iterator[None]:
    """Turns Spark's exceptions into OperatorErrors. The Java stack stays in the traceback."""
    try:
        yield
    except Exception as error:
        if not is_from_spark(error):
            raise
        raise failure(str(error), _find_sql_states(error)) from error


def is_from_spark(error: BaseException) -> bool:
    return type(error).__module__.partition(".")[0] in _LIBRARIES


def _find_sql_states(error: BaseException) -> list[str]:
    """Spark 3.5 does not put the SQL state into an error's text, so it is read from the Java causes."""
    states = [_STATEMENT_FAULT] if _is_statement_fault(error) else []
    if type(error).__module__ == "pyspark.errors.exceptions.captured" and not hasattr(error, "_origin"):
        warnings.warn("a permanent error may be retried: this PySpark's exceptions have no _origin", stacklevel=1)
    java = getattr(error, "_origin", None) or getattr(error, "java_exception", None)
    for _ in range(CAUSE_DEPTH):
        with contextlib.suppress(Exception):  # Only Spark's own exceptions have a state.
            states.append(java.getSqlState() or "")  # type: ignore[union-attr]
        try:
            java = java.getCause()  # type: ignore[union-attr]
        except Exception:  # The chain has ended, or the JVM has.
            break
    return states


def _is_statement_fault(error: BaseException) -> bool:
    """Many errors of analysis have no SQL state. Those that wrap a Java exception may be a metastore's outage."""
    is_analysis = any(kind.__name__ == "AnalysisException" for kind in type(error).__mro__)
    return is_analysis and not _JAVA_EXCEPTION.search(_DETAIL.split(str(error))[0])


def failure(text: str, sql_states: Sequence[str] = ()) -> OperatorError:
    """The error for the text of an exception, which is all that classic and Connect sessions have in common."""
    reason = cause(text)
    if _LOST.search(text):
        return PlatformUnavailable(f"Spark cannot be reached or has lost the session: {reason}")
    if "[CONNECT_URL_NOT_SET]" in text:
        return OperatorError("this operator needs Spark: run it with the executor dc, on a platform that has Spark")
    if _NO_S3A.search(text):
        return StoreRefused(
            "Spark cannot use S3, because the cluster lacks Hadoop's S3A connector: add the jar hadoop-aws of Spark's "
            "Hadoop version, and the AWS SDK bundle that it needs, to the class path of drivers and executors"
        )
    if _NO_CREDENTIALS.search(text):
        return StoreRefused(
            "Spark has no credentials for S3: give its drivers and executors a role or keys of their own"
        )
    if _GONE.search(text):
        return ArtifactNotFound(f"Spark: {reason} The cluster must see the files under the same paths as the workers.")
    is_lasting = _LASTING.search(" SQLSTATE: ".join([text, *sql_states]))
    return (InvalidInput if is_lasting else OperatorError)(f"Spark: {reason}{_advise_on_case(reason)}")


def _advise_on_case(reason: str) -> str:
    """Celeriac's sessions are case-sensitive, unlike Spark's default."""
    if not re.search(r"\[(UNRESOLVED_(COLUMN|FIELD|USING_COLUMN)|FIELD_NOT_FOUND)", reason):
        return ""
    wanted, *offered = re.findall(r"(?:`[^`]+`\.)*`([^`]+)`", reason) or [""]
    twin = next((name for name in offered if name != wanted and name.casefold() == wanted.casefold()), None)
    return f" Names are case-sensitive in Celeriac: write `{twin}`." if twin else ""


def cause(text: str) -> str:
    """What went wrong and its deepest cause, without stacks and query plans."""
    if "StatusCode." in text and (details := re.search(r'details = "(.*)"', text)):
        return details[1]
    if "Traceback (most recent call last)" in text and (raised := _PYTHON_ERROR.findall(_DETAIL.split(text)[0])):
        return raised[-1][:CAUSE_LIMIT]
    chain = text.split("\nCaused by: ")
    first, deepest = _sentence(chain[0]), _sentence(chain[-1])
    # Spark 3.5 wraps a fault of the data in a failure to write. A fault of the storage needs the path that this names.
    if first.startswith("[TASK_WRITE_FAILED]") and (deepest.startswith("[") or _LASTING.search(text)):
        return deepest
    return first if deepest in first else f"{first} Caused by: {deepest}"


def _sentence(text: str) -> str:
    line = " ".join(_DETAIL.split(text.strip(), maxsplit=1)[0].split())
    return re.sub(r" SQLSTATE: \w{5}", "", _WRAPPER.sub("", line))[:CAUSE_LIMIT]
