"""What the administrator lets documents read and run. The worker's environment says it, never the task's parameters."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence

from .artifacts import references, uris
from .context import Context


def readable(ctx: Context, uri: str) -> str:
    """The URI, made canonical. Raises InvalidParams unless it lies below a place that may be read."""
    roots = [*filter(None, [ctx.artifact_root]), *_listed("CELERIAC_READ_ROOTS")]
    uri = references.resolve(uri, ctx.artifact_root)
    return _below(ctx, "uri", uri, roots, "the artifact root or a directory listed in CELERIAC_READ_ROOTS")


def runnable(ctx: Context, uri: str) -> str:
    """As `readable`, for a file of code. The artifact root does not count, since uploads land there."""
    return _below(ctx, "file", uri, _listed("CELERIAC_CODE_ROOTS"), "a directory listed in CELERIAC_CODE_ROOTS")


def require_language(ctx: Context, param: str, language: str) -> None:
    """Raises InvalidParams unless documents may bring code in this language: `sql` or `python`."""
    if language not in re.split(r"[,\s]+", os.environ.get("CELERIAC_SPARK_ALLOW", "").lower()):
        raise ctx.invalid(
            param,
            f"documents may not contain {language} here; an administrator allows it by adding {language} to "
            "CELERIAC_SPARK_ALLOW on the workers",
        )


def _listed(variable: str) -> list[str]:
    """The colon of `s3://` separates nothing."""
    return [root for root in re.split(re.escape(os.pathsep) + "(?!//)", os.environ.get(variable, "")) if root]


def _below(ctx: Context, param: str, uri: str, roots: Sequence[str], places: str) -> str:
    refusal = ctx.invalid(param, f"{uri} is not below {places}")
    if not uris.is_local(uri):
        prefixes = [root.rstrip("/") + "/" for root in roots if not uris.is_local(root)]
        if ".." in uri.split("/") or not uri.startswith(tuple(prefixes)):
            raise refusal
        return uri
    try:
        path = uris.to_path(uri).resolve()  # Symbolic links and .. count for where they lead.
    except ValueError as problem:
        raise ctx.invalid(param, str(problem)) from problem
    if not any(uris.is_local(root) and path.is_relative_to(uris.to_path(root).resolve()) for root in roots):
        raise refusal
    return uris.from_path(path)
