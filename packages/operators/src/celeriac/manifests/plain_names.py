"""Operators know their parameters by canonical names, whereas a document may have used the plain ones."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any


def add_plain_names(message: str, manifest: dict[str, Any]) -> str:
    """Appends the plain name of each parameter that the message mentions. Quoted text is the user's data."""
    words = set(re.findall(r"\w+", re.sub(r'"[^"]*"', " ", message)))
    specs = {name: spec for name, spec in manifest["params"]["properties"].items() if name in words}
    notes = [f"{name} is also called {spec['x-plain-name']}" for name, spec in specs.items() if "x-plain-name" in spec]
    notes += [
        f"{spec['x-complement-name']} is 1 - {name}" for name, spec in specs.items() if "x-complement-name" in spec
    ]
    # A search passes on the message of its trainer, which has the notes already.
    notes = [note for note in notes if note not in message]
    return f"{message} ({'; '.join(notes)})" if notes else message


def find_full_name(name: str, manifests: Iterable[dict[str, Any]]) -> str:
    """The `algo_name` that any spelling stands for. An unknown name is returned as it is."""
    full_names: dict[str, str] = {}
    for manifest in manifests:
        full_name = manifest["algo_name"]
        full_names.setdefault(full_name.removeprefix("algo_local_"), full_name)
        full_names[manifest.get("plain_name", full_name)] = full_name
    return full_names.get(name, name)
