"""Digests of artifacts that depend on what they hold, and not on the run that they lie in.

An artifact names others in its sidecar: a table its transforms, a model the table that it was fitted on. Operators
follow these references, so their targets count as content too.
"""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from ...artifacts.tables import SIDECAR_FILE, TABLE_FILE, read_sidecar
from ...runtime import compat
from ...storage import commit, inventory, references, storage, uris

# These differ between equal artifacts, or only repeat what the data says.
_INCIDENTAL = ("created_at", "created_by", "preview")


def digest(value: Any) -> str:
    """The order of keys counts, because that of a parameter may decide the order of columns."""
    return "sha256:" + hashlib.sha256(json.dumps(value).encode()).hexdigest()


def file_digest(file: Path | str) -> str:
    """The digest of a local file or of the object at a URI."""
    if isinstance(file, str) and (known := inventory.find_hash(file)):
        return f"sha256:{known}"
    with file.open("rb") if isinstance(file, Path) else storage.open_read(file) as content:
        return "sha256:" + compat.file_digest(content, "sha256").hexdigest()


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
        sidecar = read_sidecar(uri)
        # The order of the fields depends on the writer, such as a parser or the columnar copy.
        facts = {key: sidecar[key] for key in sorted(sidecar) if key not in _INCIDENTAL}
        if str(facts.get("data_hash")).startswith("spark:"):  # That hash ignores the order of rows.
            facts["preview"] = sidecar.get("preview")
        if isinstance(facts.get("metrics"), dict):
            facts["metrics"].pop("train_seconds", None)
        # A local table was hashed while it was written, and a report is whole in its sidecar.
        is_hashed = "view" in facts or (TABLE_FILE in facts.get("files", []) and "data_hash" in facts)
        is_known = facts.get("type") == "Report" or is_hashed
        names = [] if is_known else commit.list_files(uri)
        step = commit.stored_task(uri) if self._with_steps else None
        if step:
            self.step_algorithms.add(step["algo_name"])
        hashes = [file_digest(uris.join(uri, name)) for name in names if name.rpartition("/")[2] != SIDECAR_FILE]
        return digest([self._numbered(facts), self._numbered(step), uri.rpartition("/")[2] if step else None, hashes])

    def _numbered(self, value: Any) -> Any:
        return references.map_strings(
            value, lambda text, _: {"artifact": self._number(text)} if self._is_artifact(text) else text
        )

    def _is_artifact(self, text: str) -> bool:
        if not text.startswith(self._runs):
            return False
        store, key = storage.locate(text)
        return ".." not in key.split("/") and store.head(f"{key}/{SIDECAR_FILE}") is not None
