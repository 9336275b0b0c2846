"""Users' objects on S3. Documents write keys as they are, and URIs in memory are percent-encoded."""

from __future__ import annotations

from typing import IO, Any, NamedTuple
from urllib.parse import unquote

from ...errors import OperatorError
from ...storage import outages, s3_client
from ...storage.s3_client import RequestRefused

# Marks a folder while `write_file` or `spark_write` changes its files. Spark, Hive and Arrow skip the name.
WRITING_MARKER = "_celeriac_writing"


class FolderBeingWritten(OperatorError):
    """A write operator has not finished a folder."""


class Facts(NamedTuple):
    size: int
    etag: str


def stat(uri: str) -> Facts | None:
    """None if no object has this key."""
    try:
        return Facts(*_send("stat", uri)) if _split(uri)[1] else None
    except FileNotFoundError:
        return None


def read_change_time(uri: str) -> float:
    return float(_send("read_change_time", uri))


def is_folder(uri: str) -> bool:
    """A bucket is a folder even if it is empty. The request is still sent, to find out whether it exists."""
    return bool(_send("has_any", uri)) or not _split(uri)[1]


def list_folder(uri: str) -> tuple[dict[str, Facts], list[str]]:
    """The objects directly in a folder by name, and the names of its subfolders."""
    objects, prefixes = _send("browse", uri)
    folders = [prefix.rpartition("/")[2] for prefix in prefixes]
    # Consoles mark a folder with an empty object `name/`, which obstore lists as the folder's own key. Other tools put
    # an empty `name` beside it.
    objects.pop(_split(uri)[1], None)
    files = {key.rpartition("/")[2]: Facts(*facts) for key, facts in objects.items()}
    return {name: facts for name, facts in files.items() if facts.size or name not in folders}, folders


def put(uri: str, file: IO[bytes]) -> None:
    """Uploads a file in parts. The object appears in one step."""
    _send("put", uri, file)


def swap(uri: str, content: bytes, etag: str | None) -> bool:
    """Replaces the object only if it still has this ETag. None stands for no object."""
    try:
        _send("create", uri, content) if etag is None else _send("swap", uri, content, etag)
    except (FileExistsError, FileNotFoundError):
        return False
    except RequestRefused as problem:
        if problem.details["code"] not in ("PreconditionFailed", "412"):
            raise
        return False
    return True


def require_complete(folder: str) -> None:
    if stat(f"{folder}/{WRITING_MARKER}") is not None:
        raise refuse_incomplete(folder)


def refuse_incomplete(folder: str) -> FolderBeingWritten:
    return FolderBeingWritten(
        f"spark_write or write_file is replacing {unquote(folder)}, or was interrupted there, so its files may not "
        "belong together; read it again when that operator has succeeded"
    )


def _split(uri: str) -> tuple[str, str]:
    bucket, _, key = uri.removeprefix("s3://").partition("/")
    return bucket, unquote(key).rstrip("/")


def _send(action: str, uri: str, *arguments: Any) -> Any:
    bucket, key = _split(uri)
    return outages.retry(lambda: s3_client.send(bucket, action, key, *arguments))
