"""The folder `<attempt>.job` in the artifact store, through which a job and its workers talk.

The other side is `packages/artifacts/src/job-folder.ts`.
"""

from __future__ import annotations

import importlib.util
import json
import os
import secrets
import socket
import sys
from collections.abc import Mapping
from typing import Any

from ..errors import StoreRefused, StoreUnavailable
from ..storage import storage, uris
from ..storage.disk_store import DiskStore
from ..storage.s3_settings import read_encryption
from ..storage.store import ArtifactStore

STORE_ERRORS = (OSError, StoreUnavailable, StoreRefused)
_TOKEN = secrets.token_hex(8)


def prepare_object_store(worker: Mapping[str, str]) -> None:
    """Uses the worker's endpoint, region and encryption unless the cluster names its own, but never its keys."""
    if importlib.util.find_spec("obstore") is None:
        raise StoreRefused(f"the package obstore is not installed for {sys.executable}")
    for setting, names in (
        ("endpoint", ("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")),
        ("region", ("AWS_REGION",)),
    ):
        if setting in worker and not any(map(os.environ.get, names)):
            os.environ[names[0]] = worker[setting]
    if not any(read_encryption()):
        for setting, name in (("encryption", "AWS_SERVER_SIDE_ENCRYPTION"), ("kms_key", "AWS_SSE_KMS_KEY_ID")):
            if setting in worker:
                os.environ[name] = worker[setting]


class JobFolder:
    """`place` is a path on the shared file system, or an s3:// URI. Its methods raise STORE_ERRORS."""

    def __init__(self, place: str) -> None:
        self.is_remote = not uris.is_local(place)
        self._store: ArtifactStore
        if self.is_remote:
            self._store, key = storage.locate(place)
            self._prefix = f"{key}/"
        else:
            # With the folder as its root, the store never recreates a folder that is deleted or not mounted.
            self._store, self._prefix = DiskStore(place), ""

    def claim(self) -> bool:
        """True for exactly one of all jobs of the attempt."""
        if self.is_remote and self._is_removed():
            raise StoreRefused("the job's record is not there, so this is another store or the run was deleted")
        who = {"host": socket.gethostname(), "pid": os.getpid(), "token": _TOKEN}
        key, content = self._prefix + "claim", json.dumps(who).encode()
        # After a lost answer, the repeated request finds this job's own claim.
        if self._store.create(key, content) or self._store.get(key) == content:
            return True
        self.write("double", who)
        return False

    def stop_reason(self) -> str | None:
        """Why the job is to end, or None while it may go on."""
        try:
            return self._store.get(self._prefix + "stop").decode()
        except FileNotFoundError:
            return "its run was removed" if self._is_removed() else None

    def write(self, name: str, value: Any) -> None:
        """Readers see the old content or the new one, never a part."""
        self._store.put(self._prefix + name, json.dumps(value, allow_nan=False).encode())

    def write_bytes(self, name: str, content: bytes) -> None:
        """For a file that matters only while the job lives, so it need not survive a power cut."""
        self._store.put(self._prefix + name, content, durable=False)

    def read(self, name: str) -> bytes:
        return self._store.get(self._prefix + name)

    def delete(self, name: str) -> None:
        self._store.delete(self._prefix + name)

    def list_offers(self) -> list[str]:
        """The archives of attempts that workers want this job to run too, oldest first."""
        names = self._store.list(self._prefix + "inbox", recursive=False)
        return [f"inbox/{name}" for name in names if name.endswith(".zip")]

    def _is_removed(self) -> bool:
        """In an object store the record decides, because the job's own pulse would keep its prefix in use."""
        if not self.is_remote:
            return not self._store.exists("")
        try:
            self._store.get(self._prefix + "record")
        except FileNotFoundError:
            return True
        return False
