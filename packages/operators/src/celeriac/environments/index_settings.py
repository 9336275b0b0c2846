"""Translates pip's settings for uv, which does not read them. uv's own settings take precedence."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
from pathlib import Path
from urllib.parse import unquote

_INDEX_VARIABLES = ("UV_INDEX", "UV_DEFAULT_INDEX", "UV_INDEX_URL", "UV_EXTRA_INDEX_URL")
_INDEXES = {"index-url": "UV_DEFAULT_INDEX", "extra-index-url": "UV_EXTRA_INDEX_URL"}
_OTHERS = {
    "find-links": "UV_FIND_LINKS",
    "trusted-host": "UV_INSECURE_HOST",
    "cert": "SSL_CERT_FILE",
    "client-cert": "SSL_CLIENT_CERT",
    "proxy": "ALL_PROXY",
    "keyring-provider": "UV_KEYRING_PROVIDER",
}


def load_index_settings() -> tuple[dict[str, str], list[str]]:
    """Variables and options for uv. URLs are passed in variables, because every user can read a command line."""
    pip, variables = _read_pip_settings(), {}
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
