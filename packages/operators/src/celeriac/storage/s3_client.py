"""Single S3 requests through obstore. Their arguments, results and errors can be pickled.

obstore's threads do not survive a fork, so a fork of a process that has used it would hang. Such a fork sends its
requests to a fresh interpreter instead.
"""

from __future__ import annotations

import datetime
import errno
import functools
import html
import os
import pickle
import re
import subprocess
import sys
import threading
from typing import IO, Any

from ..errors import OperatorError, StoreRefused, StoreUnavailable
from .s3_regions import WRONG_REGION, find_region
from .s3_settings import load_options

PART_BYTES, PARALLEL_PARTS, MOST_PARTS = 8 << 20, 4, 10_000

Entries = tuple[dict[str, tuple[int, datetime.datetime]], list[str]]

_TRANSIENT_CODES = (
    "RequestTimeout",
    "ConditionalRequestConflict",
    "OperationAborted",
    "NoSuchUpload",
    "SlowDown",
    "InternalError",
    "IDPCommunicationError",
    "Throttling",
    "ThrottlingException",
    "KMS.ThrottlingException",
)
# Expired or rotated credentials, as S3, STS and MinIO report them.
_STALE_CREDENTIAL_CODES = (
    "ExpiredToken",
    "ExpiredTokenException",
    "TokenRefreshRequired",
    "InvalidToken",
    "InvalidTokenId",
    "InvalidAccessKeyId",
)
_WRITES = ("put", "create", "swap", "copy")
_CHECKSUM_DEMANDED = re.compile(r"status code: 400.*(?:Content-?MD5|x-amz-checksum)", re.IGNORECASE | re.DOTALL)
# A bucket can need both another region and checksums.
_MOST_ADAPTATIONS = 2
_first_user: list[int] = []


class RequestRefused(StoreRefused):
    """`details["code"]` is S3's name of the error, or the HTTP status."""


class StaleCredentials(StoreUnavailable):
    """The credentials have expired or were replaced. The next request loads them again."""


class Bucket:
    def __init__(self, name: str) -> None:
        os.environ.setdefault("TOKIO_WORKER_THREADS", "2")  # The default is one thread for each core of the machine.
        self._name = name
        self._region: str | None = None
        self._checksum: dict[str, Any] = {}
        self._open()

    def _open(self) -> None:
        from obstore.store import S3Store

        self._options = load_options(self._name, self._region)
        # These quick retries save an upload of many parts from one reset connection. `outages` does the waiting.
        self._store = S3Store(self._name, retry_config={"max_retries": 2}, **self._options, **self._checksum)

    def call(self, action: str, arguments: tuple[Any, ...]) -> Any:
        """Calls a method, and calls it again if the refusal shows what this bucket needs."""
        from obstore.exceptions import BaseError

        for _ in range(_MOST_ADAPTATIONS):
            try:
                return getattr(self, action)(*arguments)
            except (BaseError, OSError) as problem:
                if not self._adapt(str(problem)):
                    raise
        return getattr(self, action)(*arguments)

    def _adapt(self, refusal: str) -> bool:
        if _CHECKSUM_DEMANDED.search(refusal):
            # Object Lock needs a checksum. It is not the default, because some compatible stores refuse the header.
            self._checksum = {"checksum_algorithm": "SHA256"}
        elif WRONG_REGION.search(refusal) and (region := find_region(self._name, self._options, refusal)):
            self._region = region
        else:
            return False
        self._open()
        return True

    def fetch(self, key: str, span: tuple[int, int] | None, version: str | None) -> tuple[bytes, int, str | None]:
        """The content, and the size and ETag of the whole object."""
        options: Any = {name: value for name, value in (("range", span), ("if_match", version)) if value}
        answer = self._store.get(key, options=options)
        facts = answer.meta
        return bytes(answer.buffer()), facts["size"], facts["e_tag"]

    def head(self, key: str) -> int:
        return self.stat(key)[0]

    def put(self, key: str, content: bytes | IO[bytes]) -> None:
        size = len(content) if isinstance(content, bytes) else content.seek(0, os.SEEK_END)
        if not isinstance(content, bytes):
            content.seek(0)
        part = max(PART_BYTES, -(-size // MOST_PARTS))
        self._store.put(key, content, use_multipart=size > part, chunk_size=part, max_concurrency=PARALLEL_PARTS)

    def create(self, key: str, content: bytes) -> None:
        self._store.put(key, content, mode="create")

    def has_any(self, prefix: str) -> bool:
        return any(self._store.list(prefix or None, chunk_size=1))

    def scan(self, prefix: str, recursive: bool) -> Entries:
        if recursive:
            objects, folders = self._store.list(prefix or None).collect(), []
        else:
            listed = self._store.list_with_delimiter(prefix or None)
            objects, folders = listed["objects"], list(listed["common_prefixes"])
        return {each["path"]: (each["size"], each["last_modified"]) for each in objects}, folders

    def stat(self, key: str) -> tuple[int, str]:
        from obstore.exceptions import BaseError

        try:
            facts = self._store.head(key)
        except BaseError as problem:
            if not re.search(r"status code: 40[013]", str(problem)):
                raise
            # The answer to a HEAD has no body, so only a GET tells expired credentials from denied access.
            facts = self._store.get(key).meta
        return facts["size"], facts["e_tag"] or ""

    def read_change_time(self, key: str) -> float:
        return float(self._store.head(key)["last_modified"].timestamp())

    def browse(self, prefix: str) -> tuple[dict[str, tuple[int, str]], list[str]]:
        """The size and ETag of each object directly below the prefix, and the prefixes of its folders."""
        listed = self._store.list_with_delimiter(prefix or None)
        objects = {each["path"]: (each["size"], each["e_tag"] or "") for each in listed["objects"]}
        return objects, list(listed["common_prefixes"])

    def swap(self, key: str, content: bytes, etag: str) -> None:
        self._store.put(key, content, mode={"e_tag": etag})

    def delete(self, keys: list[str]) -> None:
        self._store.delete(keys)

    def copy(self, source: str, target: str) -> None:
        self._store.copy(source, target)


def send(bucket: str, action: str, *arguments: Any) -> Any:
    """Calls a method of `Bucket`. Raises FileNotFoundError, FileExistsError, StoreUnavailable or StoreRefused."""
    if not _first_user:
        _first_user.append(os.getpid())
    if _first_user[0] != os.getpid():
        return _start_relay(os.getpid()).send(bucket, action, arguments)
    from obstore.exceptions import BaseError

    try:
        return _connect(bucket, _read_settings()).call(action, arguments)
    except (BaseError, OSError, ValueError) as problem:
        key = arguments[0] if isinstance(arguments[0], str) else arguments[0][0]
        error = _translate(problem, f"s3://{bucket}/{key}", is_write=action in _WRITES)
        if isinstance(error, StaleCredentials):
            _connect.cache_clear()
        raise error from None


def _read_settings() -> tuple[str, ...]:
    names = [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]
    return tuple(f"{name}={os.environ[name]}" for name in names if os.environ[name])


@functools.lru_cache(maxsize=16)
def _connect(bucket: str, _settings: tuple[str, ...]) -> Bucket:
    return Bucket(bucket)


def _translate(problem: Exception, uri: str, *, is_write: bool) -> Exception:
    """obstore gives the status and the cause only in its text."""
    summary, _, debug = str(problem).partition("\n\nDebug source:")
    status = _find(r"status code: (\d{3})", summary) or _find(r"HTTP Error (\d{3})", summary)
    code = _find(r"<Code>([\w.:]+)</Code>", summary) or _find(r'code: "(\w+)"', debug) or status
    said = f"{code}: {html.unescape(text)}" if (text := _find("<Message>(.*?)</Message>", summary)) else code
    if code == "NoSuchBucket":
        return StoreRefused(f"the bucket of {uri} does not exist; check its name and the worker's AWS_ENDPOINT_URL")
    if code == "InvalidBucketName":
        advice = "a name has 3 to 63 lowercase letters, digits, dots and hyphens"
        return StoreRefused(f"the bucket name of {uri} is invalid; {advice}")
    if status == "507":
        return OSError(errno.ENOSPC, f"the object store has no room for {uri}")
    if status.startswith("5") or status in ("408", "429") or code in _TRANSIENT_CODES:
        return StoreUnavailable(f"the object store cannot serve {uri} ({said})")
    if re.search(r"kms[.:]", said, re.IGNORECASE):
        advice = "check AWS_SSE_KMS_KEY_ID and its region, and allow kms:GenerateDataKey and kms:Decrypt on the key"
        return StoreRefused(f"the encryption key of {uri} cannot be used ({said}); {advice}")
    # obstore reports a conditional write to a deleted object as a failed precondition.
    if isinstance(problem, FileNotFoundError) or code == "NoSuchKey":
        return FileNotFoundError(errno.ENOENT, "no such object", uri)
    if type(problem).__name__ == "AlreadyExistsError":
        return FileExistsError(errno.EEXIST, "the object exists", uri)
    if code in _STALE_CREDENTIAL_CODES:
        advice = "a role renews them by itself, but fixed keys must be replaced and the worker restarted"
        return StaleCredentials(f"the credentials for {uri} are no longer valid ({said}); {advice}")
    if code == "InvalidObjectState":
        return StoreRefused(f"{uri} is archived; restore it with `aws s3api restore-object`, then try again")
    if WRONG_REGION.search(summary):
        advice = "check AWS_REGION, and unset AWS_ENDPOINT_URL if it serves only one region"
        return StoreRefused(f"the bucket of {uri} is in another region, which cannot be reached; {advice}")
    if status == "407" or "ProxyAuthRequired" in debug:
        advice = "put the login in the proxy's URL, or list the store in NO_PROXY"
        return StoreRefused(f"the proxy refuses requests for {uri} (407); {advice}")
    if status in ("401", "403") or code == "AccessDenied":
        advice = "the worker's credentials must allow listing the bucket, and reading, writing and deleting its objects"
        if is_write:
            advice += "; if the bucket policy demands encryption, set AWS_SERVER_SIDE_ENCRYPTION and AWS_SSE_KMS_KEY_ID"
        return StoreRefused(f"access to {uri} is denied ({said}); {advice}")
    if "No CA certificates" in debug:
        advice = "install the package ca-certificates, or point SSL_CERT_FILE at a certificate bundle"
        return StoreRefused(f"the system has no CA certificates, which {uri} needs even over plain http; {advice}")
    if "InvalidCertificate" in debug:
        return StoreRefused(f"the TLS certificate for {uri} is not trusted; name its authority in AWS_CA_BUNDLE")
    if not status and re.search(r"HttpError|reqwest::Error|URLError|TimeoutError|Connection\w+Error", debug):
        if "Builder" in debug:
            return StoreRefused(f"an endpoint for {uri} is no valid URL, or web identity was asked to use plain http")
        cause = _find(r'message: "([^"]+)"', debug) or ("timed out" if "Time" in debug else "no answer")
        if "Tunnel" in debug:
            cause = "the proxy refuses the tunnel; check HTTPS_PROXY, or list the store in NO_PROXY"
        return StoreUnavailable(f"the object store is unreachable for {uri} ({cause})")
    said = said or re.sub(r"\?\S+", "", summary)[:300]  # The query of a URL may hold a web identity token.
    return RequestRefused(f"the request for {uri} failed ({said})", code=code)


def _find(pattern: str, text: str) -> str:
    found = re.search(pattern, text)
    return found[1] if found else ""


class _Relay:
    """The interpreter ends when this process closes its pipe or dies."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None

    def send(self, bucket: str, action: str, arguments: tuple[Any, ...]) -> Any:
        if action == "put" and not isinstance(arguments[1], bytes):
            arguments[1].seek(0)
            arguments = (arguments[0], arguments[1].read())
        with self._lock:
            process, self._process = self._process, None  # After an interruption its answer would be out of turn.
            process = process or subprocess.Popen(
                [sys.executable, "-c", f"from {__name__} import serve_relay; serve_relay()"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)},
            )
            assert process.stdin and process.stdout
            try:
                pickle.dump((bucket, action, *arguments), process.stdin)
                process.stdin.flush()
                answer = pickle.load(process.stdout)
            except (OSError, EOFError, pickle.UnpicklingError):
                raise OperatorError("the process that reads the object store for this fork has died") from None
            self._process = process
        if isinstance(answer, Exception):
            raise answer
        return answer


@functools.cache
def _start_relay(_pid: int) -> _Relay:
    return _Relay()


def serve_relay() -> None:
    requests = os.fdopen(0, "rb")
    while requests.peek(1):
        try:
            answer = send(*pickle.load(requests))
        except Exception as error:
            answer = error
        pickle.dump(answer, sys.stdout.buffer)
        sys.stdout.buffer.flush()
