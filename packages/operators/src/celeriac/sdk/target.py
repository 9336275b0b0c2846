"""Finds the server and the token by the rules of the command line, which are in `apps/cli/src/client`."""

from __future__ import annotations

import json
import os
import re
import socket
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote, urlsplit

from ..runtime.text_files import read_text_file
from .errors import CeleriacError, Json

DEFAULT_SERVER = "http://127.0.0.1:8780"
LOOPBACK = re.compile(r"localhost|127(\.[0-9]+){3}|::1")
DEFAULT, FILE, VARIABLE, ARGUMENT = range(4)


class Setting(NamedTuple):
    value: str | None
    rank: int


@dataclass(frozen=True)
class Target:
    server: str
    data_dir: Path
    login_dir: Path
    token: str | None = field(repr=False)
    team: str | None = None

    def load_token(self) -> str | None:
        """The given token, else the login, else the admin token. Read for each request, so a new login applies."""
        return self.token or self._load_login() or self._load_admin_token()

    def _load_login(self) -> str | None:
        for folder in (self.data_dir, self.login_dir):
            try:
                login = json.loads(_read_text(folder / "login.json"))
                # Ignore an expired login of the user, or it would shadow the admin token of a new server here.
                is_current = folder == self.data_dir or datetime.fromisoformat(login["expires_at"]) > datetime.now(UTC)
                if login["server"] == self.server and is_current:
                    return str(login["token"])
            except (ValueError, KeyError, TypeError):
                continue
        return None

    def _load_admin_token(self) -> str | None:
        """The admin token goes only to this machine, or to the server that it belongs to."""
        origin = _parse_origin(self.server)
        is_local = origin is not None and LOOPBACK.fullmatch(origin[1]) is not None
        if is_local or origin == _parse_origin(_read_text(self.data_dir / "token.server")):
            return _read_text(self.data_dir / "token") or None
        return None


def find_target(
    server: str | None, token: str | None, context: str | None, data_dir: str | None, team: str | None = None
) -> Target:
    """Arguments take precedence over variables, then the configuration file, then the current context."""
    if server is not None and context is not None:
        raise CeleriacError("give either server or context, not both")
    config = _read_json(Path(path)) if (path := os.environ.get("CELERIAC_CONFIG")) else {}

    def read(key: str, argument: str | None) -> Setting:
        if argument is not None:
            return Setting(argument, ARGUMENT)
        if value := os.environ.get(f"CELERIAC_{key.upper()}"):
            return Setting(value, VARIABLE)
        return Setting(None, DEFAULT) if config.get(key) is None else Setting(str(config[key]), FILE)

    named_server, named_context = read("server", server), read("context", context)
    chosen: Json = {}
    if named_context.rank > named_server.rank or named_server.rank == DEFAULT:
        chosen = _find_context(named_context.value)
    own_dir = read("data_dir", data_dir).value or chosen.get("data_dir")
    folder = Path(own_dir).absolute() if own_dir else _find_data_dir()
    given = chosen.get("server", named_server.value)
    address = (_find_running_server(folder) or DEFAULT_SERVER) if given is None else str(given).strip().rstrip("/")
    if _parse_origin(address) is None or re.search(r"[@?#\\\s]", address):
        raise CeleriacError(f"the server must be a URL such as {DEFAULT_SERVER}, without a login or a query")
    login_dir = _user_folder() / "logins" / quote(address.partition("://")[2], safe="!*'()")
    token = read("api_token", token if token is not None else _read_token_file()).value
    team = read("team", team).value or chosen.get("team")
    return Target(address, folder, Path(own_dir or login_dir).absolute(), token, team)


def _find_data_dir() -> Path:
    """The nearest data directory. Above the current folder, only one that this user owns is trusted."""
    here = Path(".celeriac").absolute()
    user = os.geteuid() if hasattr(os, "geteuid") else None
    for path in (folder / here.name for folder in here.parents):
        try:
            is_trusted = path == here or path.lstat().st_uid == path.stat().st_uid == user
            if is_trusted and [entry.name for entry in path.iterdir()] != ["demo"]:
                return path
        except OSError:
            continue
    return here


def _find_running_server(data_dir: Path) -> str | None:
    """The recorded address, if it is on this machine and the installation is running there."""
    address = _read_text(data_dir / "token.server")
    origin = _parse_origin(address)
    if origin is None or not LOOPBACK.fullmatch(origin[1]):
        return None
    # Once an embedded platform has stopped, another program may have its port.
    if (data_dir / "pglite").exists() and not any((data_dir / n).exists() for n in ("pglite.lock", "manual-start")):
        return None
    try:
        socket.create_connection(origin[1:], timeout=10).close()
    except OSError:
        return None
    return address


def _find_context(name: str | None) -> Json:
    file = _user_folder() / "contexts.json"
    stored = _read_json(file) if file.exists() else {}
    name, contexts = name or stored.get("current"), stored.get("contexts", {})
    if name is not None and name not in contexts:
        advice = f"there are: {', '.join(contexts)}" if contexts else "add it with `celeriac context add`"
        raise CeleriacError(f"there is no context {name}; {advice}")
    return {} if name is None else dict(contexts[name])


def _read_token_file() -> str | None:
    if not (path := os.environ.get("CELERIAC_API_TOKEN_FILE")):
        return None
    if os.environ.get("CELERIAC_API_TOKEN"):
        raise CeleriacError("CELERIAC_API_TOKEN_FILE is set together with CELERIAC_API_TOKEN; unset one of them")
    if not (token := _read_text(Path(path))):
        # The value is not quoted, because it may be the token itself.
        raise CeleriacError("CELERIAC_API_TOKEN_FILE names a file that is empty or cannot be read")
    return token


def _user_folder() -> Path:
    try:
        home = Path.home()
    except RuntimeError:  # This user has no home folder. The command line then uses / too.
        home = Path("/")
    return Path(os.environ.get("XDG_CONFIG_HOME") or os.environ.get("APPDATA") or home / ".config", "celeriac")


def _parse_origin(url: str) -> tuple[str, str, int] | None:
    try:
        parts = urlsplit(url)
        usual_port = {"http": 80, "https": 443}[parts.scheme]
        return (parts.scheme, parts.hostname, parts.port or usual_port) if parts.hostname else None
    except (ValueError, KeyError):
        return None


def _read_text(path: Path) -> str:
    try:
        return read_text_file(path).strip()
    except (OSError, ValueError):
        return ""


def _read_json(path: Path) -> Json:
    try:
        content = json.loads(_read_text(path))
    except ValueError:
        content = None
    if not isinstance(content, dict):
        raise CeleriacError(f"{path} cannot be read as a JSON object; fix the file")
    return content
