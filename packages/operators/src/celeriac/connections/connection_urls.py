"""Reads a connection as people write it. The worker's `connection-url.ts` is its twin; both pass the same cases."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

from ..shared_tables import LONGEST_STOP_GRACE_S, STOP_SIGNALS
from .allow_lists import ALLOW_LIST_KEYS, read_allow_list

SCHEMES = {
    "postgresql": "postgresql",
    "postgres": "postgresql",
    "mysql": "mysql",
    "mariadb": "mysql",
    "sqlite": "sqlite",
    "http": "http",
    "https": "https",
}
HOST = r"(?:[\w.%-]*|\[[0-9a-fA-F:.]+\])(?::\d{1,5})?"
AMBIGUOUS = 'has no clear host and port; percent-encode the password, or write {"url": "…", "password": "…"}'
OTHER_SECRET = 'write any other secret as {"secret": "…"}'
# A path segment of this length is probably the token, which a server may also quote alone.
SHORTEST_TOKEN = 12


def read_fields(text: str) -> dict[str, Any]:
    """The fields of a `Connection`, without its name. The message of its ValueError quotes nothing of `text`."""
    text = text.strip()
    given = _parse_json(text) if text.startswith("{") else {"secret" if _is_plain_secret(text) else "url": text}
    given = {key: value for key, value in given.items() if key not in ALLOW_LIST_KEYS}
    if "secret" in given:
        if len(given) > 1 or not isinstance(given["secret"], str) or not given["secret"]:
            raise ValueError('must have a text as its "secret", and nothing else')
        return {"kind": "secret", "url": "", "value": given["secret"]}
    target = json.dumps({key: value for key, value in given.items() if key != "secret_parts"})
    if (command := read_command(target)) is not None:
        fields = {"kind": "command", "url": "", **command}
    else:
        kind, url, headers = read_definition(target)
        fields = {"kind": kind, "url": url, "headers": headers}
    return (
        fields | {"secrets": _find_secret_parts(fields, given["secret_parts"])} if "secret_parts" in given else fields
    )


def read_users(text: str) -> dict[str, list[str]]:
    """The allow list of a definition. It is no field of `Connection`, whose fields are part of cache keys."""
    return read_allow_list(_parse_json(text)) if text.strip().startswith("{") else {}


def _is_plain_secret(text: str) -> bool:
    """A PEM block, or one word that is no attempt at a URL. A mistyped URL must be refused instead."""
    is_url = re.search(rf"^\[|^jdbc:|:/|^[^:]*:.*@|^(?:{'|'.join(SCHEMES)})[+:]", text, re.IGNORECASE)
    return text.startswith("-----BEGIN ") or bool(re.fullmatch("[!-~]+", text) and not is_url)


def _find_secret_parts(fields: dict[str, Any], names: object) -> list[str]:
    """The values of the named parts. An entry is never quoted, because it may be the secret itself."""
    if not isinstance(names, list) or not all(isinstance(name, str) for name in names):
        raise ValueError('must have a list of names as its "secret_parts"')
    parts, secrets = _list_parts(fields), []
    for number, wanted in enumerate(names, start=1):
        if not (found := [value for name, value in parts if value and name.lower() == wanted.lower()]):
            raise ValueError(
                f'has no part for entry {number} of its "secret_parts"; name a variable, option, header or query '
                "parameter, or user, host, path or query"
            )
        secrets += found
    return list(dict.fromkeys(secrets))


def _list_parts(fields: dict[str, Any]) -> list[tuple[str, str]]:
    match = re.fullmatch(r"\w+://(?:([^:/@]*):?([^/@]*)@)?([^/?]*)/*([^?]*)\??(.*)", fields["url"])
    user, password, hosts, path, query = match.groups("") if match else ("",) * 5
    options = [option.partition("=")[::2] for option in query.split("&")]
    parts = [("user", user), ("password", password)]
    parts += [("host", re.sub(r":\d+$", "", host)) for host in hosts.split(",")]
    parts += [("path", path.removesuffix("/"))]
    parts += [("path", segment) for segment in path.split("/") if len(segment) >= SHORTEST_TOKEN]
    parts += [*(("query", value) for _, value in options), *options]
    parts += [(name, _decode(value)) for name, value in parts]
    parts += [*fields.get("headers", {}).items(), *fields.get("env", {}).items()]
    command = fields.get("command", [])
    for index, argument in enumerate(command):
        if "=" in argument:
            parts.append(argument.partition("=")[::2])
        elif argument.startswith("-"):
            parts.append((argument, "".join(command[index + 1 : index + 2])))
    return parts


def read_definition(text: str) -> tuple[str, str, dict[str, str]]:
    """Returns kind, canonical URL and headers. The message of its ValueError quotes nothing of `text`."""
    text = text.strip()
    given: dict[str, Any] = _read_json(text) if text.startswith("{") else {"url": text}
    match = re.fullmatch(r"(jdbc:)?([a-z]+)(?:\+\w+)?:(.*)", given["url"].strip(), re.IGNORECASE)
    scheme = SCHEMES.get(match[2].lower()) if match else None
    if match is None or scheme is None or (scheme != "sqlite" and not match[3].startswith("//")):
        raise ValueError(
            "must be a URL that starts with postgresql://, mysql://, mariadb://, sqlite:/// or https://; "
            + OTHER_SECRET
        )
    headers = dict(given.get("headers", {}))
    if "token" in given:
        headers["Authorization"] = f"Bearer {given['token']}"
    kind = "http" if scheme.startswith("http") else scheme
    if headers and kind != "http":
        raise ValueError("has a token or headers, which only HTTP connections take")
    if any(not re.fullmatch(r"[\w-]+", name) or re.search("[^ -~]", value) for name, value in headers.items()):
        raise ValueError("has a token or header that HTTP cannot send, such as one with a line break")
    url = _sqlite_url(match[3], is_jdbc=bool(match[1])) if kind == "sqlite" else _server_url(scheme, match[3], given)
    return kind, url, headers


def read_command(text: str) -> dict[str, Any] | None:
    """Returns `command`, `cwd`, `env` and stop settings, or None for no command. Raises as `read_definition` does."""
    try:
        given = json.loads(text)
    except ValueError:
        return None
    if not isinstance(given, dict) or "command" not in given:
        return None
    command, cwd, env = given["command"], given.get("cwd"), given.get("env", {})
    command = [command] if isinstance(command, str) else command
    if not (
        given.keys() <= {"command", "cwd", "env", "stop_signal", "stop_grace_s"}
        and isinstance(command, list)
        and isinstance(env, dict)
        and all(isinstance(each, str) and "\0" not in each for each in [*command, given.get("cwd", ""), *env.values()])
        and all(re.fullmatch("[^=\0]+", name) for name in env)
        and "".join(command[:1]).strip()
    ):
        raise ValueError('must have "command", a list of texts, and may have "cwd" and "env", whose values are texts')
    if cwd is not None and not cwd.startswith("/"):
        raise ValueError('must have an absolute path as its "cwd"')
    if cwd is None and "/" in command[0][1:] and not command[0].startswith("/"):
        raise ValueError('names its program by a relative path, so it needs a "cwd"')
    if given.get("stop_signal", "SIGTERM") not in STOP_SIGNALS:
        raise ValueError(f'must have one of {", ".join(STOP_SIGNALS)} as its "stop_signal"')
    grace_s = given.get("stop_grace_s", 0)
    if type(grace_s) not in (int, float) or not 0 <= grace_s <= LONGEST_STOP_GRACE_S:
        raise ValueError(f'must have from 0 to {LONGEST_STOP_GRACE_S} seconds as its "stop_grace_s"')
    return {**given, "command": command, "cwd": cwd, "env": env}


def _parse_json(text: str) -> dict[str, Any]:
    try:
        return dict(json.loads(text))
    except ValueError:
        return {}


def _read_json(text: str) -> dict[str, Any]:
    given = _parse_json(text)
    headers = given.get("headers", {})
    texts = [value for key, value in given.items() if key != "headers"]
    is_known = "url" in given and given.keys() <= {"url", "user", "password", "token", "headers"}
    if is_known and isinstance(headers, dict) and all(isinstance(each, str) for each in [*texts, *headers.values()]):
        return given
    raise ValueError(
        f'must be a URL, or JSON with "url" and any of "user", "password", "token" and "headers"; {OTHER_SECRET}'
    )


def _sqlite_url(rest: str, *, is_jdbc: bool) -> str:
    """As in SQLAlchemy, three slashes start a relative path and four an absolute one."""
    path, mark, query = (rest if is_jdbc else rest.removeprefix("///")).partition("?")
    if path in ("", ":memory:") or (not is_jdbc and not rest.startswith("///")):
        raise ValueError("must name a file, as in sqlite:////absolute/shop.db or sqlite:///relative/shop.db")
    return f"sqlite:////{str(Path(path).absolute()).lstrip('/')}{mark}{query}"


def _server_url(scheme: str, rest: str, given: dict[str, Any]) -> str:
    is_http = scheme.startswith("http")
    location, *queries = re.split(r"\?(?=[\w.-]+=)", rest.removeprefix("//"), maxsplit=1)
    options = queries[0].split("&") if queries else []
    # A password may hold any character, so the last @ ends it. Only an HTTP path is likely to hold an @ itself.
    login, _, place = location.rpartition("@")
    if is_http and "/" in login:
        if re.search("[:@]", login.partition("/")[0]):
            raise ValueError(AMBIGUOUS)
        login, place = "", location
    host = place.partition("/")[0]
    is_host_missing = host == "" and scheme != "postgresql"
    if not re.fullmatch(rf"{HOST}(?:,{HOST})*", host) or is_host_missing or (login and "@" in "".join(options)):
        raise ValueError(AMBIGUOUS)
    user, _, password = login.partition(":")
    found = {"user": _decode(user), "password": _decode(password)}
    kept = []
    for option in options:
        key, _, value = option.partition("=")
        if key in found and not is_http:
            found[key] = _decode(value)
        else:
            kept.append(option)
    user, password = (quote(given.get(key, value), safe="") for key, value in found.items())
    login = f"{user}:{password}@" if password else f"{user}@" if user else ""
    return f"{scheme}://{login}{place}{'?' if kept else ''}{'&'.join(kept)}"


def _decode(text: str) -> str:
    """Text that is not valid percent-encoding, such as 100%sure, stands for itself."""
    try:
        return text if re.search(r"%(?![0-9a-fA-F]{2})", text) else unquote(text, errors="strict")
    except UnicodeError:
        return text
