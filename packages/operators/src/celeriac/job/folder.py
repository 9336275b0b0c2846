"""The folder `<attempt>.job` in the artifact store, through which a job and its workers talk.

The other side is `packages/artifacts/src/job-folder.ts`.
"""

from __future__ import annotations

import json
import os
import socket
from pathlib import Path
from typing import Any

from ..artifacts.disk_store import DiskStore


class JobFolder:
    def __init__(self, path: str) -> None:
        self.path = Path(path)
        # With the folder as its root, the store never recreates a folder that is deleted or not mounted.
        self._store = DiskStore(path)

    def claim(self) -> bool:
        """True for exactly one of all jobs of the attempt. Raises OSError where the folder cannot be written."""
        who = {"host": socket.gethostname(), "pid": os.getpid()}
        if self._store.create("claim", json.dumps(who).encode()):
            return True
        self.write("double", who)
        return False

    def stop_reason(self) -> str | None:
        """Why the job is to end, or None while it may go on."""
        try:
            return self._store.get("stop").decode()
        except FileNotFoundError:
            return None if self._store.exists("") else "its run was removed"

    def write(self, name: str, value: Any) -> None:
        """Readers see the old content or the new one, never a part."""
        self._store.put(name, json.dumps(value, allow_nan=False).encode())
