"""Admits or refuses each file that an operator wants, and turns the admitted ones into a bundle."""

from __future__ import annotations

import base64
import contextlib
import fnmatch
import hashlib
import json
import os
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from ...masking.stored import find_in_file, is_dbt_profile
from ...shared_tables import BUNDLE_LIMITS
from ...steps.source import PARENT
from ..errors import Json
from .project_files import IGNORED, Place, ProjectFiles

MAX_FILES = BUNDLE_LIMITS["files"]
MAX_BYTES = BUNDLE_LIMITS["bytes"]
LARGEST_SETTINGS = 256 << 10
MOST_NAMED = 5
_PRIVATE_KEY = re.compile(rb"-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn])+[A-Za-z0-9+/]")
_SETTINGS = (".ini", ".cfg", ".conf", ".toml", ".yaml", ".yml", ".json", ".properties")
_DBT_SCHEMA = re.compile(rb"(?m)^(?:\w*models|\w+_tests|sources|seeds|snapshots|macros|analyses|exposures|metrics):")
_SECRET_INSIDE = "seems to hold a secret"


class Wish(NamedTuple):
    """Why a file is wanted. `source` is the module that wants it, and is empty for the operator's settings."""

    source: str = ""
    line: int = 0
    # A refusal is an error.
    is_required: bool = False
    # The user has listed this very path, which overrules git and a guess at its content.
    is_listed: bool = False
    # Python code lists or imports the file, so it is sent even from a folder that a script's port fills.
    is_declared: bool = False


class Note(NamedTuple):
    source: str
    line: int
    message: str
    is_error: bool


@dataclass(frozen=True)
class Packed:
    """It has no files if a note is an error. `modules` has the user's file for each packed module."""

    id: str
    files: Json
    notes: list[Note]
    modules: dict[str, Path] = field(default_factory=dict)
    # The libraries that the code cannot run without.
    imports: list[str] = field(default_factory=list)
    # The files and folders that the code wants, but that are ignored or refused.
    left_behind: list[str] = field(default_factory=list)


class Selection:
    def __init__(self, project: ProjectFiles, home: Place) -> None:
        self.project, self.home = project, home
        self.places: dict[str, Place] = {}
        self.contents: dict[str, bytes] = {}
        self.excluded: list[str] = []
        # The run puts its own files here, so local ones are not sent.
        self.ports: list[str] = []
        # The caller supplies the content of these paths.
        self.reserved: set[str] = set()
        self._sizes: dict[str, int] = {}
        self._bytes = 0
        self._left_behind: set[str] = set()
        self._notes: dict[Note, None] = {}
        self._refusals: dict[Path, Note] = {}

    def report(self, wish: Wish, message: str) -> None:
        self._notes[Note(wish.source, wish.line, message, wish.is_required)] = None

    def add(self, place: Place, wish: Wish) -> None:
        path = place.path
        if path in self.reserved or self._is_excluded(path, wish):
            return
        if path not in self.places:
            refusal = self.project.find_refusal(place.location, place.bound)
            # Among the sources of dbt, a name such as `token` is that of a model, so the content decides.
            is_dbt = path.endswith((".sql", ".yml", ".yaml")) and self.project.is_in_dbt_sources(place)
            if not self._admit(place, wish, self.project.find_refusal(place.location, place.bound, any_name=is_dbt)):
                return
            if not wish.is_listed and not self._admit(place, wish, IGNORED * self._is_ignored(place)):
                return
            try:
                size = place.location.stat().st_size
                content = place.location.read_bytes() if size <= MAX_BYTES else b""
            except OSError as problem:
                self.report(wish, f"{path} cannot be read ({problem.strerror}), so it is not packed")
                return
            is_dbt = is_dbt and (path.endswith(".sql") or bool(_DBT_SCHEMA.search(content)))
            fault = _inspect_content(path, content, wish, is_forced=bool(refusal))
            if is_dbt and fault == _SECRET_INSIDE:
                # dbt builds whichever files it finds, so it would succeed without these models or tests.
                line = find_in_file(path, content.decode(errors="replace"))[0].line
                advice = 'read it with env_var, or add the comment "# celeriac: not a secret" to that line'
                self.report(wish._replace(is_required=True), f"{path}, line {line} {fault}; {advice}")
                return
            if not self._admit(place, wish, fault if is_dbt else refusal or fault):
                return
            self.places[path], self._sizes[path] = place, size
            self._bytes += size
            if self._bytes <= MAX_BYTES:
                self.contents[path] = content

    def add_tree(self, place: Place, wish: Wish, above: tuple[Path, ...] = ()) -> None:
        """`above` has the real paths of the enclosing folders, so that a link to one of them ends the descent."""
        refusal = self.project.find_refusal(place.location, place.bound, any_name=self.project.is_in_dbt_sources(place))
        # Nobody misses these inside a folder.
        if above and (refusal or "").endswith(("hidden", "generated")):
            return
        if above and not wish.is_listed and self._is_ignored(place):
            self._left_behind.add(place.path)
            return
        if not place.location.is_dir():
            self.add(place, wish)
        elif not self._is_excluded(place.path, wish) and (real := place.location.resolve()) not in above:
            is_ignored = self._is_ignored(place)
            is_unreadable = not os.access(place.location, os.R_OK)
            refusal = refusal or "cannot be read" * is_unreadable or IGNORED * (is_ignored and not wish.is_listed)
            if self._admit(place, wish, refusal):
                for child in self.project.list_children(place):
                    self.add_tree(child, wish._replace(is_required=False, is_listed=is_ignored), (*above, real))

    def read(self, path: str) -> bytes:
        return self.contents[path] if path in self.contents else self.places[path].location.read_bytes()

    def finish(self, advice: str) -> Packed:
        """`advice` says how to make the bundle smaller."""
        paths = {*self.places, *self.contents}
        encoded = self._encode(paths)
        if encoded is None:
            self.report(Wish(is_required=True), f"{self._describe_excess(paths)}; {advice}")
        notes = [*self._refusals.values(), *self._notes]
        if encoded is None or any(note.is_error for note in notes):
            return Packed("", {}, notes)
        modules = {path: each.location for path, each in self.places.items() if path.endswith(".py")}
        return Packed(*encoded, notes, modules, left_behind=self._list_left_behind())

    def _list_left_behind(self) -> list[str]:
        """An `exclude` confirms that a file may stay behind, wherever that comment stands."""
        return sorted(path for path in self._left_behind if not self._is_excluded(path, Wish()))

    def _encode(self, paths: set[str]) -> tuple[str, Json] | None:
        """The id and the files, unless they exceed a limit."""
        if len(paths) > MAX_FILES or sum(self._sizes.get(path, 0) for path in paths) > MAX_BYTES:
            return None
        names = {re.sub(r"(?<![^/])\.\.(?=/)", PARENT, path): path for path in paths}
        # These are the bytes that `encodeBundle` of packages/artifacts hashes. JavaScript sorts by UTF-16 code units.
        ordered = sorted(names, key=lambda name: name.encode("utf-16-be", "replace"))
        files = {name: _encode_content(self.read(names[name])) for name in ordered}
        stored = json.dumps({"files": files}, ensure_ascii=False, separators=(",", ":")).encode(errors="replace")
        return (hashlib.sha256(stored).hexdigest(), files) if len(stored) <= MAX_BYTES else None

    def _describe_excess(self, paths: set[str]) -> str:
        largest = sorted(self._sizes.items(), key=lambda each: (-each[1], each[0]))[:MOST_NAMED]
        return (
            f"the operator's {len(paths):,} files have {_format_size(self._bytes)}, and the limit is {MAX_FILES:,} "
            f"files and {MAX_BYTES >> 20} MiB once encoded; the largest are "
            + ", ".join(f"{path} ({_format_size(size)})" for path, size in largest)
        )

    def _admit(self, place: Place, wish: Wish, refusal: str | None) -> bool:
        if not refusal:
            return True
        self._left_behind.add(place.path)
        is_mild = refusal in (IGNORED, _SECRET_INSIDE)
        advice = f'; to send it on purpose, add "# celeriac: include {place.path}"' if is_mild and wish.source else ""
        is_error = wish.is_required and not is_mild
        if is_error or place.location not in self._refusals:
            message = f"{place.path} {refusal}, so it is not packed{advice}"
            self._refusals[place.location] = Note(wish.source, wish.line, message, is_error)
        return False

    def _is_ignored(self, place: Place) -> bool:
        repository = self.project.find_repository(place.location.parent)
        if repository is None:
            return False
        if self.project.list_ignored(repository) is None and (repository / ".gitignore").exists():
            self.report(Wish(), "git did not list the ignored files, so they may be packed; see `git status`")
        # A folder of generated DAGs is ignored as a whole.
        is_generated = self.project.is_ignored(self.home.location) and self.home.location in place.location.parents
        return not is_generated and self.project.is_ignored(place.location)

    def _is_excluded(self, path: str, wish: Wish) -> bool:
        is_kept = path.endswith(".py") or wish.is_declared
        if not is_kept and any(f"{path}/".startswith(f"{each}/") for each in self.ports):
            return True
        return any(f"{path}/".startswith(f"{each}/") or fnmatch.fnmatchcase(path, each) for each in self.excluded)


def _inspect_content(path: str, content: bytes, wish: Wish, *, is_forced: bool) -> str | None:
    if _PRIVATE_KEY.search(content):
        return "holds a private key"
    text = content.decode(errors="replace")
    is_searched = not wish.is_listed and path.endswith(_SETTINGS) and len(content) <= LARGEST_SETTINGS
    is_searched |= is_forced or (not (wish.is_listed and wish.is_required) and is_dbt_profile(path, text))
    return _SECRET_INSIDE if is_searched and find_in_file(path, text) else None


def _encode_content(content: bytes) -> str | Json:
    with contextlib.suppress(UnicodeDecodeError):
        if b"\0" not in content:
            return content.decode()
    return {"base64": base64.b64encode(content).decode()}


def _format_size(size: int) -> str:
    return f"{size / 2**20:.1f} MiB" if size >= 2**20 else f"{size / 2**10:.1f} KiB"
