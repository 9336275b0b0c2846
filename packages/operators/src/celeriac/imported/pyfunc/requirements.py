"""Builds the environment that a model's `requirements.txt` asks for."""

from __future__ import annotations

import re
from pathlib import Path

from ... import environments
from ...environments.requirements import normalize_name
from ...errors import InvalidInput
from ...runtime.text_files import read_text_file
from ..archives import inside

_INCLUDE = re.compile(r"(-r|--requirement|-c|--constraint)[\s=]*(\S.*)")
MOST_DEPTH = 5


def read_requirements(directory: Path, mlflow_version: str | None) -> tuple[list[str], list[str]]:
    """The requirements, which always include MLflow, and the constraints."""
    requirements: list[str] = []
    constraints: list[str] = []

    def read(name: str, lines: list[str], depth: int) -> None:
        path = inside(directory, name)
        if not path.is_file():
            raise InvalidInput(f'the model has no file "{name}", so its requirements are unknown; save it again')
        if depth > MOST_DEPTH:
            raise InvalidInput(f'the requirements file "{name}" includes itself')
        for text in read_text_file(path).replace("\r\n", "\n").replace("\\\n", "").splitlines():
            line = re.sub(r"(^|\s)#.*", "", text).strip()
            if include := _INCLUDE.fullmatch(line):
                read(include[2], constraints if include[1] in ("-c", "--constraint") else lines, depth + 1)
            elif line:
                lines.append(line)

    read("requirements.txt", requirements, 0)
    if not {"mlflow", "mlflow-skinny"} & set(map(package_name, requirements)):
        requirements.append(f"mlflow-skinny=={mlflow_version}" if mlflow_version else "mlflow-skinny")
    return requirements, constraints


def resolve(requirements: list[str], constraints: list[str]) -> tuple[list[str], dict[str, str]]:
    """The requirements plus the constraints on packages that they need, and the versions that were installed."""
    while True:
        versions = environments.prepare(requirements).versions
        binding = [line for line in constraints if package_name(line) in versions and line not in requirements]
        if not binding:
            return requirements, dict(versions)
        requirements = [*requirements, *binding]


def package_name(requirement: str) -> str:
    return normalize_name(re.split(r"[^\w.-]", requirement, maxsplit=1)[0])
