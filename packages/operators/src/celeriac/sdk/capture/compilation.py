"""Calls the packer for the operators of one `@dag`, and keeps its warnings."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

from ..errors import DagError
from ..packing.packer import Code, Packer, pack_folder
from ..packing.project_files import Place, ProjectFiles
from ..packing.selection import Packed, Selection
from .sources import name_file
from .stale_modules import find_edited_line

_EDITED = (
    "this file differs from the module that Python has loaded, and a run gets the file; "
    "reload the module or restart Python"
)


class Compilation:
    def __init__(self) -> None:
        # Each has the user's file, the line and the message. Without a file, it is about the DAG.
        self.warnings: dict[tuple[str, int, str], None] = {}
        self.project = ProjectFiles()
        self._folders: dict[tuple[Path, str], Packed] = {}

    def open_home(self, folder: Path) -> Place:
        return self.project.open_home(Path(os.path.abspath(folder)))  # noqa: PTH100  keeps links

    def pack_code(self, home: Place, code: Code, places: Mapping[int, tuple[str, int]], user_code: str = "") -> Packed:
        """`places` has the user's file or cell, and the line there, for each line of `code.text`. Raises DagError."""
        selection = Selection(self.project, home)
        packed = Packer(selection, code).pack()
        for source, line, message, is_error in packed.notes:
            label = name_file(str(selection.places.get(source, code.entry).location)) if line else ""
            place = (label, line) if source in selection.places else places.get(line, (label, line))
            self._report(*place, message, is_error=is_error)
        for path, file in packed.modules.items():
            try:
                if (edited := find_edited_line(path, file, user_code)) and code.text is not None:
                    self._report(name_file(str(file)), edited, _EDITED, is_error=False)
            except SyntaxError as problem:
                raise DagError(f"SyntaxError: {problem.msg}", f"{file}, line {problem.lineno}") from None
        return packed

    def pack_folder(self, beside: Path, written: str) -> Packed:
        """Many commands share one folder, as with an operator for each model of dbt. Raises DagError."""
        if (key := (beside, written)) not in self._folders:
            self._folders[key] = pack_folder(self.project, self.open_home(beside), written)
        for note in self._folders[key].notes:
            self._report("", 0, note.message, is_error=note.is_error)
        return self._folders[key]

    def _report(self, label: str, line: int, message: str, *, is_error: bool) -> None:
        if is_error:
            raise DagError(message, f"{label}, line {line}" if label else None)
        self.warnings[label, line, message] = None
