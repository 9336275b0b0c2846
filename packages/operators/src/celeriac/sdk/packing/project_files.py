"""The files of a project, and the rules for which of them may leave this machine."""

from __future__ import annotations

import contextlib
import fnmatch
import functools
import json
import os
import pkgutil
import posixpath
import re
import unicodedata
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from ...steps.source import PARENT
from ..projects import PROJECT_FILE

IGNORED = "is ignored by git"
# The command line reads this file too, for SQL and data files.
_REFUSED_NAMES = json.loads(pkgutil.get_data(__name__.rpartition(".")[0], "refused_names.json") or b"")
_SECRET_NAME = re.compile(_REFUSED_NAMES["secret"], re.IGNORECASE)
_DBT_FOLDERS = "analyses dbt_packages macros models seeds snapshots tests"
_LIST_IGNORED = "--no-optional-locks -c core.fsmonitor=false ls-files -z -oi --exclude-standard --directory"

# Takes a folder and git's arguments, and returns its output, or None if it failed.
Git = Callable[[str, list[str]], str | None]


class Place(NamedTuple):
    """A file or folder. `path` leads to it from the operator's working folder, and nothing outside `bound` is sent."""

    location: Path
    path: str
    bound: Path

    @property
    def parent(self) -> Place:
        return Place(self.location.parent, posixpath.normpath(f"{self.path}/.."), self.bound)


def run_git(folder: str, args: list[str]) -> str | None:
    import subprocess

    try:
        done = subprocess.run(["git", *args], cwd=folder, capture_output=True, stdin=subprocess.DEVNULL, check=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return os.fsdecode(done.stdout)


class ProjectFiles:
    """Reads each folder and asks each repository once, so use one instance for one compilation."""

    def __init__(self, git: Git = run_git) -> None:
        self._git = git
        # The user has chosen the folders that lead to a DAG, so their names do not matter.
        self._entered: set[Path] = set()
        self.list_names = functools.cache(self._list_names)
        self.list_ignored = functools.cache(self._list_ignored)
        self.is_ignored = functools.cache(self._is_ignored)
        self.find_repository = functools.cache(self._find_repository)
        self.find_refusal = functools.cache(self._find_refusal)

    def open_home(self, folder: Path) -> Place:
        """The working folder. Its project ends at the project file, else with the repository, else with itself."""
        self._entered |= {folder, *folder.parents, folder.resolve()}
        marked = (each for each in [folder, *folder.parents] if {PROJECT_FILE, ".git"} & self.list_names(each).keys())
        return Place(folder, ".", next(marked, folder))

    def find(self, start: Place, written: str) -> Place | None:
        """Matches case exactly, as workers do, so that every system packs the same files."""
        location = start.location
        for part in posixpath.normpath(written).split("/"):
            names = self.list_names(location)
            if part == "..":
                # `dags pull` writes the files from above the document's folder under this name.
                location = location / PARENT if PARENT in names else location.parent
            elif name := names.get(unicodedata.normalize("NFC", part)):
                location /= name
            elif part != ".":
                return None
        return Place(location, posixpath.normpath(f"{start.path}/{written}"), start.bound)

    def match(self, start: Place, pattern: str) -> Iterator[Place]:
        """Expands `*`, `?`, `[…]` and `**`. As in a shell, they match no hidden name."""
        if exact := self.find(start, pattern):
            yield exact
            return
        part, _, rest = posixpath.normpath(pattern).partition("/")
        if not re.search(r"[*?[]", part):
            found = [each] if part and (each := self.find(start, part)) else []
        else:
            children = [each for each in self.list_children(start) if not each.location.name.startswith(".")]
            found = [each for each in children if fnmatch.fnmatchcase(posixpath.basename(each.path), part)]
        if part == "**":
            yield from self.match(start, rest or "*")
            rest = f"**/{rest}"
            found = [each for each in found if each.location.is_dir() and not each.location.is_symlink()]
        for child in found:
            yield from self.match(child, rest) if rest else [child]

    def list_children(self, folder: Place) -> list[Place]:
        prefix = "" if folder.path == "." else f"{folder.path}/"
        names = sorted(self.list_names(folder.location).items())
        return [Place(folder.location / name, prefix + key, folder.bound) for key, name in names]

    def is_in_dbt_sources(self, place: Place) -> bool:
        """Whether it is in one of the folders, such as `models`, in which a dbt project has its sources."""
        for top in [place.location, *place.location.parents]:
            if top.parent.is_relative_to(place.bound) and "dbt_project.yml" in self.list_names(top.parent):
                with contextlib.suppress(OSError):
                    listed = re.findall(
                        r"-paths:([^:]*)(?:\n|\Z)", (top.parent / "dbt_project.yml").read_text("latin-1")
                    )
                    return top.name in re.findall(r"[\w-]+", " ".join([_DBT_FOLDERS, *listed]))
        return False

    def _find_refusal(self, location: Path, bound: Path, *, any_name: bool = False) -> str | None:
        """Says why it is not sent, as the end of a sentence about it."""
        name, parent = location.name, location.parent
        if location == bound or (location in self._entered and location.is_relative_to(bound)):
            return None
        if location == parent:
            return "is outside the project"
        if above := self.find_refusal(parent, bound, any_name=any_name):
            return above if above.startswith(("is in ", "is outside")) else f"is in {parent.name}, which {above}"
        if name.startswith(".") and name != ".dbtignore":
            return "is hidden"
        if _SECRET_NAME.search(name) and not any_name:
            return "is named like a secret"
        if name in _REFUSED_NAMES["generated"]:
            return "is generated"
        if location.is_symlink():
            target, top = Path(os.path.realpath(location)), bound.resolve()
            if not target.is_relative_to(top):
                return "is a link that leaves the project"
            return self.find_refusal(target, top) if os.access(target, os.F_OK) else "is a broken link"
        if location.is_file():
            return None
        if {"pyvenv.cfg", "conda-meta"} & self.list_names(location).keys():
            return "is a virtual environment"
        return None if location.is_dir() else "is not a regular file"

    def _is_ignored(self, location: Path) -> bool:
        repository = self.find_repository(location.parent)
        if repository is None or not (ignored := self.list_ignored(repository)):
            return False
        if location in ignored or (location.parent != repository and self.is_ignored(location.parent)):
            return True
        return location.is_symlink() and os.access(location, os.F_OK) and self.is_ignored(location.resolve())

    def _find_repository(self, folder: Path) -> Path | None:
        if ".git" in self.list_names(folder):
            return folder
        return None if folder == folder.parent else self.find_repository(folder.parent)

    def _list_ignored(self, repository: Path) -> set[Path] | None:
        """None if git did not answer."""
        listed = self._git(str(repository), _LIST_IGNORED.split())
        return None if listed is None else {repository / path for path in listed.split("\0") if path}

    def _list_names(self, folder: Path) -> dict[str, str]:
        """Names on disk by their NFC form, because macOS may store accents decomposed. A file has none."""
        try:
            return {unicodedata.normalize("NFC", name): name for name in os.listdir(folder)}  # noqa: PTH208
        except OSError:
            return {}
