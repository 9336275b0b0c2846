"""Collects the files of one operator: its code, and all that the code imports or names, in turn.

Each operator gets only these, so that an edit elsewhere in the project keeps its cached results and checkpoints.
"""

from __future__ import annotations

import dataclasses
import glob
import posixpath
import re
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..projects import PROJECT_FILE
from .computed_paths import ModulePaths, Use
from .modules import find_members, find_on_path, list_certain_imports, normalize_source, walk_import
from .project_files import Place, ProjectFiles
from .references import LONGEST_PATH, Reference, list_references
from .selection import Packed, Selection, Wish

_LIMIT_ADVICE = 'upload large data as a data set, or leave it out with "# celeriac: exclude PATH"'


@dataclass(frozen=True)
class Code:
    entry: Place
    # The statements that the SDK has taken from the entry. They replace it, unless another module imports it.
    text: str | None = None
    # The option `files`, and the comments of the entry that `text` lacks.
    listed: Sequence[Reference] = ()
    # Any text among the operator's arguments may name a file.
    arguments: object = None
    # The paths of a script's inputs and outputs.
    ports: Sequence[str] = ()
    # The DAG is being compiled in this process, so its modules can be anywhere on `sys.path`.
    is_live: bool = False
    keeps_line_ends: bool = False


def normalize_path(written: str) -> str:
    """Accepts `./a.py`, `a\\b.py` and `folder/`, as people write them."""
    return posixpath.normpath(written.replace("\\", "/"))


def pack_folder(project: ProjectFiles, home: Place, written: str) -> Packed:
    """The working folder of a command."""
    selection, wish = Selection(project, home), Wish(is_required=True, is_listed=True)
    path = normalize_path(written)
    found = project.find(home, path) or project.find(Place(home.bound, ".", home.bound), path)
    if found is None or not found.location.is_dir():
        selection.report(wish, f"there is no folder {written} in the project; give its path from the DAG's file")
    elif refusal := project.find_refusal(found.location, found.bound):
        advice = f"; put a {PROJECT_FILE} above both it and the DAG" * refusal.endswith("outside the project")
        selection.report(wish, f"the folder {written} {refusal}{advice}")
    else:
        selection.add_tree(found._replace(path="."), wish)
        if not selection.places:
            selection.report(wish, f"the folder {written} has no file that can be sent")
    return selection.finish("name a smaller folder, or have git ignore the files that the command does not need")


class Packer:
    def __init__(self, selection: Selection, code: Code) -> None:
        self._selection, self._code = selection, code
        self._project, self._home = selection.project, selection.home
        self._top = Place(self._home.bound, ".", self._home.bound)
        self._sources: dict[Place, str] = {}
        # A Python file that is only listed or named may be a template, or a script for another interpreter.
        self._imported = {code.entry.path}
        self._scanned: set[str] = set()
        self._computed: set[Path] = set()
        self._owners: dict[str, ModulePaths] = {}
        # A relative path may start in any of these folders.
        self._starts = dict.fromkeys([self._home, code.entry.parent, self._top])
        self._texts = [(text, Wish(), self._home) for text in _list_texts(code.arguments)]
        self._has_includes = False

    def pack(self) -> Packed:
        code, selection = self._code, self._selection
        selection.ports += map(normalize_path, code.ports)
        if code.text is None:
            selection.add(code.entry, Wish(is_required=True, is_listed=True, is_declared=code.is_live))
        else:
            selection.reserved.add(code.entry.path)
        if not code.is_live and "/" in code.entry.path:
            # The worker imports the file as a member of its packages.
            self._import(code.entry.parent.path.replace("/", "."), code.entry, Wish(is_required=True))
        self._follow(code.listed, code.entry)
        batch = [] if code.text is None else [self._scan(code.entry, code.text)]
        while batch := [*batch, *self._scan_new_modules()]:
            uses = [(use, place) for place, paths in batch for use in paths.list_uses()]
            for use, place in uses:
                self._use(use, place)
            for text, wish, folder in self._texts:
                self._add_named(text, wish, folder)
            batch = []
        if code.text is not None and code.entry.path not in selection.places:
            selection.contents[code.entry.path] = code.text.encode()
        packed = selection.finish(_LIMIT_ADVICE)
        modules = {path: file for path, file in packed.modules.items() if path in self._imported or not code.is_live}
        return dataclasses.replace(packed, modules=modules, imports=self._list_libraries())

    def _scan_new_modules(self) -> Iterator[tuple[Place, ModulePaths]]:
        selection = self._selection
        while new := [each for each in selection.places if each.endswith(".py") and each not in self._scanned]:
            self._scanned.update(new)
            for path in new:
                try:
                    text, content = normalize_source(selection.read(path))
                except (UnicodeError, LookupError):
                    selection.report(Wish(is_required=True), f"{path}: the text is not UTF-8; save it as UTF-8")
                    continue
                if not self._code.keeps_line_ends:
                    selection.contents[path] = content
                yield self._scan(selection.places[path], text)

    def _scan(self, module: Place, text: str) -> tuple[Place, ModulePaths]:
        self._sources[module] = text
        references = list_references(text)
        self._follow(references, module)
        if re.search(r"\b(?:import_module|__import__|__all__)\b", text):
            for each in (each for each in references if each.kind == "text"):
                self._guess_import(each.text, module, each.line)
        try:
            return module, ModulePaths(text, module, self._owners)
        except (SyntaxError, ValueError, RecursionError) as fault:
            # This is no error, because the workers may have a newer Python, or the file may be a template.
            cause = f"Python 3.{sys.version_info.minor} cannot parse this file ({getattr(fault, 'msg', fault)})"
            advice = 'fix it, use the workers\' Python, or list those files with "# celeriac: include PATH"'
            wish = Wish(module.path, getattr(fault, "lineno", None) or 1)
            self._selection.report(wish, f"{cause}, so files whose paths it computes are not packed; {advice}")
            return self._scan(module, "")

    def _follow(self, references: Sequence[Reference], module: Place) -> None:
        folder = module.parent
        # Comments come first, because they overrule the other rules.
        for kind, text, line in sorted(references, key=lambda each: (each.kind != "exclude", each.kind != "include")):
            wish = Wish(module.path, line, is_required=True, is_declared=self._code.is_live)
            if kind == "exclude":
                self._selection.excluded += [normalize_path(text), normalize_path(f"{folder.path}/{text}")]
            elif kind == "import":
                self._import(text, module, wish)
            elif kind == "text":
                self._texts.append((text, Wish(module.path, line), folder))
            elif kind == "include":
                self._include(text, [folder, self._home], wish._replace(is_declared=False))
            else:
                # The option `files` starts beside the code that gives it, which for a script is the DAG.
                self._include(text, [self._home if self._code.text is None else folder], wish)

    def _include(self, written: str, starts: Sequence[Place], wish: Wish) -> None:
        self._has_includes = True
        pattern = normalize_path(written)
        found = [each for start in dict.fromkeys(starts) for each in self._project.match(start, pattern)]
        if not (found := found or list(self._project.match(self._top, pattern))):
            self._selection.report(wish, f"there is no file or folder {written} to include; give a relative path")
        for place in found:
            if not glob.has_magic(pattern) or place.path.endswith(pattern):
                self._selection.add_tree(place, wish._replace(is_listed=True))
            elif not place.location.is_dir():
                self._selection.add(place, wish._replace(is_required=False))

    def _import(self, name: str, module: Place, wish: Wish) -> bool:
        """Returns whether the name leads to a module of the user's."""
        parts, level = [*filter(None, name.split("."))], len(name) - len(name.lstrip("."))
        package = self._project.find(module.parent, "../" * (level - 1)) if level else None
        if package is not None and package.path != ".":
            found = [package]
        elif parts:
            first = parts.pop(0)
            found = find_members(self._project, package, first) if package else self._find_top_level(first)
        else:
            return False
        files = list(walk_import(self._project, found, parts))
        for place in files:
            if place.path.endswith(".py"):
                self._imported.add(place.path)
                if wish.is_required:
                    self._selection.reserved.discard(place.path)
                self._selection.add(place, wish)
            elif self._code.is_live:
                self._selection.report(wish, f"{place.path} is compiled, so it cannot travel; name it in requirements")
        return bool(files)

    def _find_top_level(self, name: str) -> list[Place]:
        code, project = self._code, self._project
        live = find_on_path(name, self._home) if code.is_live else None
        # These two folders are on the operator's `sys.path`.
        roots = dict.fromkeys([self._home, code.entry.parent])
        near = [each for root in roots for each in find_members(project, root, name)]
        is_near = any(walk_import(project, near, ()))
        if live is not None and (code.text is not None or not is_near):
            self._starts |= dict.fromkeys(each.parent for each in live if each.bound == self._home.bound)
            # A namespace package may have further parts in the project.
            if not live or any(walk_import(project, live, ())):
                return live if code.text is not None else [*near, *live]
            near = live if code.text is not None else [*near, *live]
        if is_near or name in sys.stdlib_module_names or PROJECT_FILE not in project.list_names(self._top.location):
            return near
        found = find_members(project, self._top, name)
        if sources := project.find(self._top, "src"):
            found += find_members(project, sources._replace(path="."), name)
        return [*near, *found]

    def _guess_import(self, text: str, module: Place, line: int) -> bool:
        """Tries a text as a module's name, both absolute and inside the module's package."""
        if not re.fullmatch(r"\.*\w[\w*]*(?:\.[\w*]+)*|\.\*", text):
            return False
        wish = Wish(module.path, line)
        names = [text] if text == ".*" else [text.lstrip("."), f".{text.lstrip('.')}"]
        return sum(self._import(name, module, wish) for name in names) > 0

    def _use(self, use: Use, module: Place) -> None:
        (text, start), wish = use.pattern, Wish(module.path, use.line)
        if use.action == "import":
            is_open = text.startswith("*")
            names = [each for each, _, _ in self._texts] if is_open else [text]
            guesses = [self._guess_import(name, module, use.line) for name in names]
            if is_open and not any(guesses) and not self._has_includes:
                message = 'the name of this module is computed, so it is not packed; add "# celeriac: include PATH"'
                if not re.search(r"#\s*celeriac:\s*ok\b", self._sources[module].split("\n")[use.line - 1]):
                    self._selection.report(wish, f'{message}, or "# celeriac: ok" if the workers have it')
            return
        text = normalize_path(text)
        if use.action == "write" or (start is None and not _looks_like_path(text, use.action)):
            return
        if not text.strip("./*") and use.action != "list":
            # Sending all of a folder of code would tie the operator to every edit. Other strings may name its files.
            if start and (folder := self._project.find(start, text.rstrip("*"))):
                self._starts[folder] = None
            return
        for each in [start] if start else list(self._starts):
            found = list(self._project.match(each, text))
            for place in found:
                if place.location.is_dir():
                    if "*" not in text or (use.action != "list" and place.location.name != "__pycache__"):
                        self._selection.add_tree(place, wish)
                elif "*" not in text:
                    self._computed.add(place.location)
                    self._add_file(place, wish)
                elif text.endswith(".py") or not place.path.endswith((".py", ".pyc")):
                    self._selection.add(place, wish)
            if found:
                break

    def _add_named(self, text: str, wish: Wish, folder: Place) -> None:
        # A bare word is more likely a column than a file.
        if re.search("[./]", text):
            path, written = normalize_path(text), normalize_path(f"./{text}")
            found = [self._project.find(self._home, path), self._project.find(folder, written)]
            if not any(found):
                # The string may be a part of a computed path, which has put the file where the code looks for it.
                further = filter(None, (self._project.find(start, path) for start in self._starts))
                found = [each for each in further if each.location not in self._computed]
            for place in filter(None, found):
                if not place.location.is_dir():
                    self._add_file(place, wish)

    def _add_file(self, place: Place, wish: Wish) -> None:
        if place.location != self._code.entry.location:
            self._selection.add(place, wish)

    def _list_libraries(self) -> list[str]:
        """A function of a shared module may never be called by this operator, so its imports are left out."""
        own = {part for place in self._sources for part in place.path.removesuffix(".py").split("/")}
        found = [
            list_certain_imports(text, with_functions=at == self._code.entry)
            for at, text in self._sources.items()
            if at.path in self._imported
        ]
        return sorted(set[str]().union(*found) - own)


def _looks_like_path(text: str, action: str) -> bool:
    if text.startswith(("/", "*/")) or not text.strip("./"):
        return False
    return action != "name" or ("/" in text and not text.startswith("*"))


def _list_texts(value: object) -> Iterator[str]:
    if isinstance(value, str) and len(value) <= LONGEST_PATH:
        yield re.sub(r"^[\w.-]+=", "", value)
    elif isinstance(value, dict | list | tuple):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _list_texts(each)
