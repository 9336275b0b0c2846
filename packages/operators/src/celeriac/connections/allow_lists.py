"""Who may use a connection or a write root. Core's `allow-list.ts` is its twin; both pass the same cases."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

ALLOW_LIST_KEYS = ("teams", "dags")
_PATTERNS = {"teams": r"\A[a-z][a-z0-9_-]{0,62}\Z", "dags": r"\S"}


def read_allow_list(definition: Mapping[str, Any]) -> dict[str, list[str]]:
    """The `teams` and `dags` of a definition. Raises ValueError, which quotes nothing of it."""
    lists = {key: definition[key] for key in ALLOW_LIST_KEYS if key in definition}
    for key, names in lists.items():
        is_list = isinstance(names, list) and len(names) > 0
        if not is_list or not all(isinstance(name, str) and re.search(_PATTERNS[key], name) for name in names):
            raise ValueError(
                'must have lists of names as its "teams" and "dags", such as ["risk"]; team names are lowercase'
            )
    return lists


def find_refusal(subject: str, lists: Mapping[str, list[str]], owner: Mapping[str, str] | None) -> str | None:
    """Why the owner of a run may not use `subject`, or None if it may."""
    if all((owner or {}).get(key.removesuffix("s")) in names for key, names in lists.items()):
        return None
    users = [
        f"the {noun} {' or '.join(lists[key])}" for key, noun in (("dags", "DAG"), ("teams", "team")) if key in lists
    ]
    start = f"{subject} is reserved for {' of '.join(users)}"
    if owner is None:
        return f"{start}, and the scheduler is too old to say whose run this is; upgrade it"
    user = f"the DAG {owner['dag']}" if "dag" in owner else "a preview"
    advice = "choose another, or ask an admin to list it on the workers"
    return f"{start}, so {user} of the team {owner['team']} cannot use it; {advice}"
