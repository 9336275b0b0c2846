"""The project file as Python sees it. The command line checks the whole file, in `apps/cli/src/project`."""

from __future__ import annotations

import copy
import functools
import os
import re
import sys
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ..errors import did_you_mean
from ..runtime.text_files import read_text_file
from .errors import CeleriacError, DagError, Json

PROJECT_FILE = "celeriac.project.yaml"
# The script that the command line compiles. Its project also applies to helpers outside the project's folder.
compiled_script: ContextVar[Path | None] = ContextVar("compiled_script", default=None)


@dataclass(frozen=True)
class Project:
    root: Path
    content: Json

    def choose_target(self) -> str | None:
        """None for a project without targets."""
        names = list(self.content.get("targets") or ())
        name = os.environ.get("CELERIAC_TARGET") or self.content.get("default_target")
        if not names or (name is None and len(names) == 1):
            return next(iter(names), None)
        if name not in names:
            cause = f"there is no target {name}" if name else f"{PROJECT_FILE} has no default_target"
            raise DagError(f"{cause}; set CELERIAC_TARGET to one of {', '.join(names)}")
        return str(name)

    def read_target(self) -> Json:
        return (self.content.get("targets") or {}).get(self.choose_target()) or {}

    def read_variable(self, name: str) -> Any:
        layers = (self.content.get("variables") or {}, self.read_target().get("variables") or {})
        values = {key: value for layer in layers for key, value in layer.items() if value is not None}
        if name not in values:
            advice = did_you_mean(name, values) or f"; define it in {PROJECT_FILE}"
            raise DagError(f"there is no variable {name}{advice}")
        return copy.deepcopy(values[name])

    def describe(self) -> Json:
        """With this, a server refuses the values of another target than the one that was applied to it."""
        target = self.choose_target()
        return {"project": str(self.content.get("name")).strip(), "target": target} if target else {}

    def require_server(self, server: str) -> None:
        """Keeps one target's values from the server of another."""
        name, own = self.choose_target(), self.read_target().get("server")
        owners = [
            key
            for key, each in (self.content.get("targets") or {}).items()
            if each and each.get("server") and _identify(each["server"]) == _identify(server)
        ]
        if name not in owners and (own or owners):
            advice = f"set CELERIAC_TARGET={owners[0]}" if owners else f"use Client({own!r})"
            raise CeleriacError(f"the DAG has the values of the target {name}, whose server is not {server}; {advice}")


def _identify(server: str) -> tuple[object, ...]:
    url = urlsplit(server)
    host = "127.0.0.1" if url.hostname == "localhost" else url.hostname
    return host, None if url.port == {"http": 80, "https": 443}.get(url.scheme) else url.port, url.path.rstrip("/")


def find_project(filename: str | os.PathLike[str]) -> Project | None:
    """The project around a file, or around a notebook's working directory. The search ends with the repository."""
    path = Path(os.path.normpath(compiled_script.get() or Path(filename).absolute()))
    for folder in path.parents if os.access(path, os.F_OK) else [Path.cwd(), *Path.cwd().parents]:
        if os.access(folder / PROJECT_FILE, os.F_OK):
            return Project(folder, _parse_project(read_text_file(folder / PROJECT_FILE)))
        if os.access(folder / ".git", os.F_OK):
            break
    return None


@functools.lru_cache(maxsize=8)
def _parse_project(text: str) -> Json:
    import yaml

    try:
        return dict(load_yaml(text))
    except (yaml.YAMLError, TypeError, ValueError):
        raise DagError(f"{PROJECT_FILE} cannot be read; `celeriac validate .` shows why") from None


def variable(name: str) -> Any:
    """The value of a variable of the project file, for the target in CELERIAC_TARGET or else the default one."""
    project = find_project(sys._getframe(1).f_code.co_filename)
    if project is None:
        raise DagError(f'variable("{name}") needs a {PROJECT_FILE} in the folder of this file or above it')
    return project.read_variable(name)


def load_yaml(text: str) -> Any:
    """Reads YAML 1.2, as the server does. PyYAML alone would take `NO` for false and `010` for 8."""
    import yaml

    def read_integer(_: object, node: Any) -> int:
        return int(node.value, 0 if node.value[:2] in ("0o", "0x") else 10)

    def read_mapping(own: Any, node: Any) -> Json:
        own.flatten_mapping(node)
        return {key.value: own.construct_object(value, deep=True) for key, value in node.value}

    loader: Any = type("Loader", (yaml.SafeLoader,), {"yaml_implicit_resolvers": {}})
    for tag, pattern in {
        "null": "~|null|Null|NULL|",
        "bool": "true|True|TRUE|false|False|FALSE",
        "int": "[-+]?[0-9]+|0o[0-7]+|0x[0-9a-fA-F]+",
        "float": r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?",
        "merge": "<<",
    }.items():
        loader.add_implicit_resolver(f"tag:yaml.org,2002:{tag}", re.compile(f"(?:{pattern})$"), None)
    loader.add_constructor("tag:yaml.org,2002:int", read_integer)
    loader.add_constructor("tag:yaml.org,2002:map", read_mapping)
    return yaml.load(text, loader)
