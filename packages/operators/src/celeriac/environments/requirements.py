"""Checks requirements, and finds the versions that they resolved to."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ..errors import OperatorError
from ..masking import hide_logins
from ..steps.libraries import normalize_name as normalize_name

# Celeriac's code in an environment needs the first three, and users expect the last. They are resolved together with
# the requirements, so that they still fit if a requirement asks for another numpy.
ALWAYS = ("cloudpickle", "pandas>=1.5", "pyarrow>=14", "scikit-learn")


class UnusableRequirements(OperatorError):
    """The requirements are malformed, cannot be resolved or do not work together."""

    retryable = False


def parse_requirements(written: Iterable[str]) -> list[str]:
    """The requirements that apply to this Python, in one spelling and order. Raises UnusableRequirements.

    Each is rebuilt from its parts, so that uv cannot take it for an option or a file.
    """
    from packaging.requirements import Requirement

    parsed = set()
    for text in written:
        try:
            requirement = Requirement(text)
            applies = requirement.marker is None or requirement.marker.evaluate()
        except (ValueError, KeyError):
            raise UnusableRequirements(
                f'the requirement "{hide_logins(text)}" is not a package name with optional versions, such as '
                "holidays==0.60; indexes and other options belong in the worker's pip or uv settings"
            ) from None
        name = normalize_name(requirement.name)
        if requirement.url:
            raise UnusableRequirements(
                f'the requirement "{name}" is a URL, whose content can change; give a version, and put the package '
                "on an index or in the worker's PIP_FIND_LINKS folder"
            )
        # The worker's own package is always there.
        if applies and name != "celeriac":
            extras = f"[{','.join(sorted(requirement.extras))}]" if requirement.extras else ""
            parsed.add(f"{name}{extras}{requirement.specifier}")
    return sorted(parsed)


def list_unpinned(written: Iterable[str]) -> list[str]:
    """The names of the requirements that allow more than one version."""
    from packaging.requirements import Requirement

    parsed = list(map(Requirement, parse_requirements(written)))
    pinned = {each.name for each in parsed for rule in each.specifier if re.fullmatch(r"==[^*]+", str(rule))}
    return sorted({each.name for each in parsed} - pinned)


def find_versions(requirements: Iterable[str], folders: list[str]) -> dict[str, str]:
    """The versions of the requirements and of all that they depend on. An earlier folder takes precedence."""
    from importlib.metadata import distributions

    from packaging.requirements import Requirement

    versions: dict[str, str] = {}
    queue, seen = [Requirement(text) for text in requirements], set[tuple[str, str]]()
    for requirement in queue:
        name = normalize_name(requirement.name)
        extras = [extra for extra in ("", *requirement.extras) if (name, extra) not in seen]
        seen.update((name, extra) for extra in extras)
        if extras and name != "celeriac" and (found := next(iter(distributions(name=name, path=folders)), None)):
            versions[name] = found.version
            for needed in map(Requirement, found.requires or []):
                if needed.marker is None or any(needed.marker.evaluate({"extra": extra}) for extra in extras):
                    queue.append(needed)
    return dict(sorted(versions.items()))
