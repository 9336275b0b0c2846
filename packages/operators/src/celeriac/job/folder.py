"""The folder `<attempt>.job` in the artifact store, through which a job and its workers talk.

The other side is `packages/artifacts/src/job-folder.ts`.
"""

from __future__ import annotations

import json
import os
import secrets
import socket
from pathlib import Path
from typing import Any


class JobFolder:
    def __init__(self, path: str) -> None:
        self.path = Path(path)

    def claim(self) -> bool:
        """True for exactly one of all jobs of the attempt. Raises OSError where the folder cannot be written."""
        who = {"host": socket.gethostname(), "pid": os.getpid()}
        try:
            with (self.path / "claim").open("x") as file:
                json.dump(who, file)
        except FileExistsError:
            self.write("double", who)
            return False
        return True

    def stop_reason(self) -> str | None:
        """Why the job is to end, or None while it may go on."""
        try:
            return (self.path / "stop").read_text(encoding="utf-8")
        except FileNotFoundError:
            return None if self.path.is_dir() else "its run was removed"

    def write(self, name: str, value: Any) -> None:
        """Readers see the old content or the new one, never a part."""
        content = json.dumps(value, allow_nan=False)
        draft = self.path / f".{secrets.token_hex(8)}"
        try:
            with draft.open("x") as file:
                file.write(content)
                file.flush()
                os.fsync(file.fileno())
            draft.replace(self.path / name)
        finally:
            draft.unlink(missing_ok=True)
