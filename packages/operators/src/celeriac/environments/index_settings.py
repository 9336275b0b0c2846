"""Translates pip's settings for uv, which does not read them. uv's own settings take precedence."""

from __future__ import annotations

import ast
import os
import ssl
import subprocess
import sys
from pathlib import Path
from urllib.parse import unquote

from ..runtime.system import IS_MACOS

_INDEX_VARIABLES = ("UV_INDEX", "UV_DEFAULT_INDEX", "UV_INDEX_URL", "UV_EXTRA_INDEX_URL")
_INDEXES = {"index-url": "UV_DEFAULT_INDEX", "extra-index-url": "UV_EXTRA_INDEX_URL"}
_CONSTRAINTS = {"constraint": "UV_CONSTRAINT", "build-constraint": "UV_BUILD_CONSTRAINT"}
_OTHERS = {
    "find-links": "UV_FIND_LINKS",
    "trusted-host": "UV_INSECURE_HOST",
    "client-cert": "SSL_CLIENT_CERT",
    "proxy": "ALL_PROXY",
    "keyring-provider": "UV_KEYRING_PROVIDER",
}


def load_index_settings(folder: Path) -> tuple[dict[str, str], list[str]]:
    """Variables and options for uv. URLs are passed in variables, because every user can read a command line.

    May write a bundle of certificates into `folder`.
    """
    pip = _read_pip_settings()
    variables = _prepare_trust(pip, folder)
    for name, variable in _CONSTRAINTS.items():
        # uv runs in another folder, and splits the variable only at spaces.
        if files := (os.environ.get(variable) or pip.get(name, "")).split():
            variables[variable] = " ".join(each if "://" in each else Path(each).absolute().as_uri() for each in files)
    uses_pip_indexes = not _has_uv_indexes()
    for name, variable in (_OTHERS | (_INDEXES if uses_pip_indexes else {})).items():
        value = pip.get(name, "").strip()
        if name in ("find-links", "extra-index-url", "trusted-host"):
            values = [each for each in value.split() if name == "trusted-host" or _may_exist(each)]
            value = ("," if name == "find-links" else " ").join(values)
        if value and variable not in os.environ and (name != "keyring-provider" or value == "subprocess"):
            variables[variable] = value
    if "UV_EXTRA_INDEX_URL" in variables and "UV_INDEX_STRATEGY" not in os.environ:
        # pip searches every index, whereas uv stops at the first that has any version of the package.
        variables["UV_INDEX_STRATEGY"] = "unsafe-first-match"
    is_offline = uses_pip_indexes and pip.get("no-index", "").lower() in ("1", "true", "yes", "on")
    return variables, ["--no-index"] if is_offline else []


def _prepare_trust(pip: dict[str, str], folder: Path) -> dict[str, str]:
    """pip adds the authorities that it is given to the system's, whereas uv trusts only those that it is given."""
    given = [pip.get("cert"), os.environ.get("REQUESTS_CA_BUNDLE"), os.environ.get("CURL_CA_BUNDLE")]
    paths = [Path(os.path.expanduser(each)).absolute() for each in given if each]  # noqa: PTH111
    # These follow SSL_CERT_FILE and SSL_CERT_DIR.
    system = ssl.get_default_verify_paths()
    system_paths = [Path(each) for each in (system.cafile, system.capath) if each]
    if not any(map(_has_content, paths)):
        # Without a system store, uv's built-in authorities are the only ones.
        has_store = IS_MACOS or any(map(_has_content, system_paths))
        is_decided = "UV_SYSTEM_CERTS" in os.environ or "UV_NATIVE_TLS" in os.environ
        return {"UV_SYSTEM_CERTS": "true"} if has_store and not is_decided else {}
    sources = list(filter(_has_content, dict.fromkeys([*paths, *system_paths])))
    variables = {}
    if files := [path.read_bytes() for path in sources if path.is_file()]:
        bundle = folder / "authorities.pem"
        bundle.write_bytes(b"\n".join(files))
        variables["SSL_CERT_FILE"] = str(bundle)
    if folders := [str(path) for path in sources if path.is_dir()]:
        variables["SSL_CERT_DIR"] = os.pathsep.join(filter(None, [os.environ.get("SSL_CERT_DIR"), *folders]))
    return variables


def _has_content(path: Path) -> bool:
    return os.access(path, os.R_OK) and (any(path.iterdir()) if path.is_dir() else path.stat().st_size > 0)


def _read_pip_settings() -> dict[str, str]:
    """pip knows where its files are. A Python without pip has only the variables."""
    command = [sys.executable, "-P", "-m", "pip", "config", "list"]
    listed = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False).stdout
    entries = [line.partition("=") for line in listed.splitlines()]
    settings = {
        key.removeprefix(section): ast.literal_eval(value)
        for section in ("global.", "install.")
        for key, _, value in entries
        if key.startswith(section)
    }
    given = {name: value for name, value in os.environ.items() if name.startswith("PIP_") and value}
    return settings | {name.removeprefix("PIP_").lower().replace("_", "-"): value for name, value in given.items()}


def _has_uv_indexes() -> bool:
    folders = [os.environ.get("XDG_CONFIG_HOME") or "~/.config", "/etc/xdg", "/etc"]
    files = [os.environ.get("UV_CONFIG_FILE", ""), *(f"{folder}/uv/uv.toml" for folder in folders)]
    paths = [Path(os.path.expanduser(file)) for file in files]  # noqa: PTH111  pathlib raises if there is no home
    return any(map(os.environ.get, _INDEX_VARIABLES)) or any(
        os.access(path, os.R_OK) and path.is_file() and b"index" in path.read_bytes() for path in paths
    )


def _may_exist(location: str) -> bool:
    """pip skips a missing folder, whereas uv fails."""
    path = unquote(location.removeprefix("file://")) if location.startswith("file://") else location
    return "://" in path or Path(path).exists()
