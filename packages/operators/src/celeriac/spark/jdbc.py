"""Databases that documents name, and whose addresses and passwords they never hold.

CELERIAC_JDBC_FILE is the path of a JSON object: for each name, the options of Spark's JDBC source, and
`"writable": true` if documents may write through it.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..connections.allow_lists import ALLOW_LIST_KEYS, find_refusal, read_allow_list
from ..context import Context
from ..errors import did_you_mean
from ..masking import create_masker, find_secrets
from .failures import failure, is_from_spark

VARIABLE = "CELERIAC_JDBC_FILE"
# Other secrets in a URL are only masked, because refusing them would stop connections that work.
_REFUSED_URL = re.compile(r"(password|pwd|secret|token)\w*\s*=|//[^/@;?]*:[^/@;?]*@|:\w+/[^/@]+@", re.IGNORECASE)


def connection(ctx: Context, name: str, *, is_writing: bool = False) -> dict[str, Any]:
    """The options of a connection. Raises InvalidParams, never with one of their values."""
    known = _connections(ctx)
    if name not in known:
        raise ctx.invalid("connection", f'{VARIABLE} has no connection "{name}"{did_you_mean(name, known)}')
    options = known[name]
    if not isinstance(options, dict) or not isinstance(options.get("url"), str):
        raise ctx.invalid("connection", f'"{name}" in {VARIABLE} has no "url"')
    if _REFUSED_URL.search(options["url"]):
        raise ctx.invalid(
            "connection",
            f'the url of "{name}" contains a secret, which drivers would log; give it as "password" instead',
        )
    if is_writing and options.get("writable") is not True:
        raise ctx.invalid(
            "connection", f'"{name}" is read-only; an administrator allows writing with "writable": true in {VARIABLE}'
        )
    try:
        lists = read_allow_list(options)
    except ValueError as problem:
        raise ctx.invalid("connection", f'"{name}" in {VARIABLE} {problem}') from None
    if lists and (refusal := find_refusal(f"the connection {name}", lists, ctx.owner)):
        raise ctx.invalid("connection", refusal)
    return {key: value for key, value in options.items() if key not in ("writable", *ALLOW_LIST_KEYS)}


@contextlib.contextmanager
def without_secrets(options: dict[str, Any]) -> Iterator[None]:
    """Explains Spark's errors without their tracebacks, in which a driver may have repeated a password."""
    try:
        yield
    except Exception as error:
        if not is_from_spark(error):
            raise
        raise failure(create_masker().including(find_secrets("", options)).mask_text(str(error))) from None


def _connections(ctx: Context) -> dict[str, Any]:
    if not os.environ.get(VARIABLE):
        raise ctx.invalid("connection", f"no database is set up; an administrator lists them in {VARIABLE}")
    path = Path(os.environ[VARIABLE])
    try:
        if path.stat().st_mode & (stat.S_IROTH | stat.S_IWOTH):
            raise ValueError("it is accessible to every user; restrict it with chmod o-rw")
        known = json.loads(path.read_bytes())
        if not isinstance(known, dict):
            raise ValueError("it must hold an object of connections by name")
    except (OSError, ValueError) as problem:
        raise ctx.invalid("connection", f"{path} ({VARIABLE}) cannot be used: {problem}") from None
    return known
