"""Digests of artifacts that depend on what they hold, and not on the run that they lie in.

An artifact names others in its sidecar: a table its transforms, a model the table that it was fitted on. Operators
follow these references, so their targets count as content too.
"""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from ..artifacts import commit, uris
from ..artifacts.tables import SIDECAR_FILE, TABLE_FILE, read_sidecar

# These differ between equal artifacts, or only repeat what the data says.
_INCIDENTAL = ("created_at", "created_by", "preview")


def digest(value: Any) -> str:
    """The order of keys counts, because that of a parameter may decide the order of columns."""
    return "sha256:" + hashlib.sha256(json.dumps(value).encode()).hexdigest()


def file_digest(path: Path) -> str:
    with path.open("rb") as file:
        return "sha256:" + hashlib.file_digest(file, "sha256").hexdigest()


def files_below(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


class Contents:
    """Numbers the artifacts that inputs lead to. Where two operators have equal digests, equal numbers are twins."""

    def __init__(self, artifact_root: str, *, with_steps: bool) -> None:
        """`with_steps` is for operators that repeat the steps which prepared their input."""
        self.reached: list[str] = []
        self.step_algorithms: set[str] = set()
        self._numbers: dict[str, int] = {}
        self._runs = uris.join(artifact_root, "runs") + "/"
        self._with_steps = with_steps

    def digest_of(self, wired: list[dict[str, Any]]) -> str:
        """The digest of what is wired to one port. Raises ArtifactNotFound."""
        done = len(self.reached)
        parts: list[Any] = [[each.get("type"), self._number(each["uri"])] for each in wired if each.get("uri")]
        while done < len(self.reached):
            parts.append(self._describe(self.reached[done]))
            done += 1
        return digest(parts)

    def _number(self, uri: str) -> int:
        if uri not in self._numbers:
            self._numbers[uri] = len(self.reached)
            self.reached.append(uri)
        return self._numbers[uri]

    def _describe(self, uri: str) -> str:
        facts = {key: value for key, value in read_sidecar(uri).items() if key not in _INCIDENTAL}
        if isinstance(facts.get("metrics"), dict):
            facts["metrics"].pop("train_seconds", None)
        # A local table was hashed while it was written, and a report is whole in its sidecar.
        is_known = facts.get("type") == "Report" or (TABLE_FILE in facts.get("files", []) and "data_hash" in facts)
        files = [] if is_known else files_below(uris.to_path(uri))
        step = commit.stored_task(uri) if self._with_steps else None
        if step:
            self.step_algorithms.add(step["algo_name"])
        hashes = [file_digest(path) for path in files if path.name != SIDECAR_FILE]
        return digest([self._numbered(facts), self._numbered(step), uri.rpartition("/")[2] if step else None, hashes])

    def _numbered(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self._numbered(item) for key, item in value.items()}
        if isinstance(value, list):
            return [self._numbered(item) for item in value]
        return {"artifact": self._number(value)} if isinstance(value, str) and self._is_artifact(value) else value

    def _is_artifact(self, text: str) -> bool:
        if not text.startswith(self._runs):
            return False
        path = uris.to_path(text)
        return ".." not in path.parts and (path / SIDECAR_FILE).is_file()
