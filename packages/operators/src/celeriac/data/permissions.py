"""What the administrator lets documents read, write and run. The worker's environment says it, never a task."""

from __future__ import annotations

import json
import os
import posixpath
import re
import sys
from collections.abc import Sequence
from pathlib import Path
from urllib.parse import unquote

from ..connections.allow_lists import ALLOW_LIST_KEYS, find_refusal, read_allow_list
from ..context import Context
from ..errors import InvalidParams
from ..storage import references, uris

# Ends the name of the default data directory, and of the folders in which `write_file` keeps its receipts.
PRIVATE_SUFFIX = ".celeriac"
OWN_DIRECTORIES = ("CELERIAC_DATA_DIR", "CELERIAC_CONFINED_DATA_DIR", "CELERIAC_ALGORITHMS_DIR", "CELERIAC_CODE_ROOTS")
# Each folder of the store may be a link to another disk.
STORE_FOLDERS = ("", "runs", "datasets", "cache", "bundles", "predictions")
# One entry of a list. The colons of a scheme, an IPv6 address and a port separate nothing.
_ROOT = re.compile(r"[A-Za-z][\w+.-]*://(?:\[[^\]/]*\]|[^:/]|:(?![A-Za-z][\w+.-]*://)(?=[^:/]))*[^:]*|[^:]+")


def readable(ctx: Context, uri: str) -> str:
    """The URI, made canonical. Raises InvalidParams unless it lies below a place that may be read."""
    roots = [*filter(None, [ctx.artifact_root]), *_listed("CELERIAC_READ_ROOTS")]
    uri = references.resolve(uri, ctx.artifact_root)
    if uris.is_s3(uri):
        return _below_prefix(ctx, name_read_param(ctx), uri, "CELERIAC_READ_ROOTS")
    places = "the artifact root or a directory listed in CELERIAC_READ_ROOTS"
    source = _below(ctx, name_read_param(ctx), uri, roots, places)
    if is_in_store(ctx, source):
        problem = f"{uri} is in Celeriac's artifact store, which no path may read while a team is private"
        raise ctx.invalid(name_read_param(ctx), f"{problem}; use a data set, or a directory in CELERIAC_READ_ROOTS")
    return source


def name_read_param(ctx: Context) -> str:
    """The parameter that a refused read is blamed on."""
    return "path" if "path" in ctx.params and "uri" not in ctx.params else "uri"


def writable(ctx: Context, uri: str, *, checks_owner: bool = True) -> str:
    """As `readable`, for a place to write. Celeriac's own data and code are refused even below a listed root.

    A preview belongs to no DAG, so it cannot check whom a root is reserved for.
    """
    from ..environments.folders import find_root  # Reads need none of that package.

    roots = _listed("CELERIAC_WRITE_ROOTS")
    if uris.is_s3(uri):
        return _writable_key(ctx, uri, checks_owner)
    if not uris.is_local(uri):
        raise ctx.invalid("path", "must be an absolute path, a file:// URI or an s3:// URI")
    if not roots:
        advice = "an administrator allows it by listing directories in CELERIAC_WRITE_ROOTS on the workers"
        raise ctx.invalid(
            "path", f"documents may not write files here; {advice}. You can also download the table from its run"
        )
    if relative := [root for root in roots if uris.is_local(root) and not root.startswith(("/", "file:///"))]:
        raise ctx.invalid("path", f"CELERIAC_WRITE_ROOTS must list absolute paths, not {relative[0]}")
    target = _below(ctx, "path", uri, roots, f"a directory listed in CELERIAC_WRITE_ROOTS ({', '.join(roots)})")
    path = uris.to_path(target)
    # The draft is written beside the target, so that place must be allowed too.
    if not any(path.parent.is_relative_to(root) for root in _resolve_local(roots)):
        raise ctx.invalid("path", f"{uri} is itself listed in CELERIAC_WRITE_ROOTS; name a file or folder inside it")
    own = [root for variable in OWN_DIRECTORIES for root in _listed(variable)]
    own += [str(Path(__file__).parents[1]), str(find_root()), *([sys.prefix] if sys.prefix != sys.base_prefix else [])]
    if ctx.artifact_root:
        own += [uris.join(ctx.artifact_root, name) for name in STORE_FOLDERS]
    if any(path.is_relative_to(root) for root in _resolve_local(own)) or any(
        place.name.endswith(PRIVATE_SUFFIX) or os.path.lexists(place / "pglite") for place in (path, *path.parents)
    ):
        raise ctx.invalid(
            "path", f"{uri} is among Celeriac's own data or code; to keep a table there, use write_dataset"
        )
    if checks_owner:
        _require_own_root(ctx, str(path))
    return target


def writable_on_cluster(ctx: Context, uri: str) -> str:
    """As `writable`, and also for the file systems that only Spark reaches."""
    if uris.is_local(uri) or uris.is_s3(uri):
        return writable(ctx, uri)
    target, roots = uri.rstrip("/"), _listed("CELERIAC_WRITE_ROOTS")
    _below(ctx, "path", target, roots, "a directory listed in CELERIAC_WRITE_ROOTS")
    # The draft is written beside the target, so that place must be allowed too.
    if not any(_is_within(uris.parent(target), root) for root in roots):
        raise ctx.invalid("path", f"{uri} is itself listed in CELERIAC_WRITE_ROOTS; name a file or folder inside it")
    names = target.split("/")[3:]
    if {"", "."} & set(names) or any(name.endswith(PRIVATE_SUFFIX) for name in names):
        raise ctx.invalid("path", f"{uri} must not have //, . or a name that ends in {PRIVATE_SUFFIX}")
    store = ctx.artifact_root
    if store and (_is_within(target, store) or _is_within(store, target)):
        raise ctx.invalid("path", f"{uri} holds Celeriac's own data; choose another directory")
    _require_own_root(ctx, target)
    return target


def is_in_store(ctx: Context, uri: str) -> bool:
    """Whether a URI belongs to a store that paths may not read: one on S3, or any while a team is private."""
    root = ctx.artifact_root
    if not root or not (uris.is_s3(root) or ctx.isolated_team):
        return False
    if not uris.is_local(uri):
        # Unlike S3, a cluster's file system ignores // and . in a path.
        normalize = unquote if uris.is_s3(uri) else lambda text: posixpath.normpath(unquote(text))
        return _is_within(normalize(uri), normalize(root))
    folders = _resolve_local([uris.join(root, name) for name in STORE_FOLDERS])
    return bool(folders) and any(map(uris.to_path(uri).resolve().is_relative_to, folders))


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


def _writable_key(ctx: Context, uri: str, checks_owner: bool) -> str:
    target = _below_prefix(ctx, "path", uri, "CELERIAC_WRITE_ROOTS")
    # The receipt is written beside the target, so that place must be allowed too.
    if not any(_is_within(uris.parent(uri), root) for root in _listed("CELERIAC_WRITE_ROOTS") if uris.is_s3(root)):
        raise ctx.invalid("path", f"{uri} is itself listed in CELERIAC_WRITE_ROOTS; name a file or folder inside it")
    holds_store = _is_within(unquote(ctx.artifact_root or ""), uri)
    if holds_store or any(name.endswith(PRIVATE_SUFFIX) for name in uri.split("/")[3:]):
        raise ctx.invalid("path", f"{uri} holds Celeriac's own data; choose another prefix")
    if checks_owner:
        _require_own_root(ctx, uri)
    return target


def _below_prefix(ctx: Context, param: str, uri: str, variable: str) -> str:
    """Takes the key literally, as the AWS CLI and Spark do, and returns the encoded URI."""
    bucket, *names = uri.removeprefix("s3://").removesuffix("/").split("/")
    if not bucket or {"", ".", ".."} & set(names) or re.search(r"[\x00-\x1f\x7f]", uri):
        raise ctx.invalid(param, f"{uri!r} must be s3://bucket/key, without //, . or .. and without control characters")
    canonical, roots = uris.join(f"s3://{bucket}", *names), _listed(variable)
    if is_in_store(ctx, canonical):
        raise ctx.invalid(param, f"{uri} is in Celeriac's artifact store; use a data set, or another prefix")
    _require_absolute(ctx, param, roots, variable)
    if not any(uris.is_s3(root) and _is_within(uri, root) for root in roots):
        advice = f"an administrator allows it by listing a prefix such as s3://{bucket}/folder there, on the workers"
        advice += _advise_on_commas(roots)
        raise ctx.invalid(param, f"{uri} is not below a prefix listed in {variable}; {advice}")
    return canonical


def _advise_on_commas(roots: Sequence[str]) -> str:
    """A comma can be part of a name, so it is mentioned only after a refusal."""
    return "; separate the list's entries with colons, not commas" if any("," in root for root in roots) else ""


def _require_absolute(ctx: Context, param: str, roots: Sequence[str], variable: str) -> None:
    """The rest of an entry with a colon looks like a relative path, and its start would admit too much."""
    if relative := [root for root in roots if uris.is_local(root) and not root.startswith(("/", "file:///"))]:
        raise ctx.invalid(param, f"{variable} must list absolute paths and URIs separated by colons, not {relative[0]}")


def _is_within(uri: str, root: str) -> bool:
    """Compares whole names, so that `s3://b/data` does not admit `s3://b/data-secret`."""
    return f"{uri}/".startswith(root.removesuffix("/") + "/") and root != "s3://"


def _listed(variable: str) -> list[str]:
    if variable == "CELERIAC_WRITE_ROOTS" and (reserved := _read_root_users()) is not None:
        return list(reserved)
    return _ROOT.findall(os.environ.get(variable, ""))


def _read_root_users() -> dict[str, dict[str, list[str]]] | None:
    """The allow list of each write root, if the variable has its JSON form."""
    text = os.environ.get("CELERIAC_WRITE_ROOTS", "")
    if not text.lstrip().startswith("{"):
        return None
    try:
        roots = json.loads(text)
        for root, users in roots.items():
            # A misspelt key would open the root to everyone.
            if not isinstance(users, dict) or users.keys() - ALLOW_LIST_KEYS:
                raise ValueError(f'{root} may have only "teams" and "dags"')
        return {root: read_allow_list(users) for root, users in roots.items()}
    except ValueError as problem:
        example = '{"/data/risk": {"teams": ["risk"]}, "/data/shared": {}}'
        raise InvalidParams(f"CELERIAC_WRITE_ROOTS must be JSON such as {example}: {problem}") from None


def _require_own_root(ctx: Context, target: str) -> None:
    """The innermost root around the target decides. So does every root inside it, which the write would replace."""
    roots = [
        (str(_resolve_local([root])[0]) if uris.is_local(root) else root.rstrip("/"), lists)
        for root, lists in (_read_root_users() or {}).items()
    ]
    innermost = max((root for root, _ in roots if _is_within(target, root)), key=len, default=None)
    for root, lists in roots:
        is_touched = root == innermost or _is_within(root, target)
        if is_touched and (refusal := find_refusal(f"the write root {root}", lists, ctx.owner)):
            raise ctx.invalid("path", refusal)


def _resolve_local(places: Sequence[str]) -> list[Path]:
    local = [place for place in places if uris.is_local(place)]
    return [(uris.to_path(place) if place.startswith("file://") else Path(place)).resolve() for place in local]


def _below(ctx: Context, param: str, uri: str, roots: Sequence[str], places: str) -> str:
    advice = "; write s3:// instead of s3a://" if uri.startswith("s3a://") and any(map(uris.is_s3, roots)) else ""
    refusal = ctx.invalid(param, f"{uri} is not below {places}{advice}{_advise_on_commas(roots)}")
    if not uris.is_local(uri):
        _require_absolute(ctx, param, roots, "the list of roots")
        prefixes = [root.rstrip("/") + "/" for root in roots if not uris.is_local(root)]
        if ".." in unquote(uri).split("/") or not f"{uri}/".startswith(tuple(prefixes)):
            raise refusal
        return uri
    try:
        path = uris.to_path(uri).resolve()  # Symbolic links and .. count for where they lead.
    except ValueError as problem:
        raise ctx.invalid(param, str(problem)) from problem
    if not any(uris.is_local(root) and path.is_relative_to(uris.to_path(root).resolve()) for root in roots):
        raise refusal
    return uris.from_path(path)
