"""The runner without the secrets of the data directory: `python -m celeriac.confined --socket PATH`.

In an embedded installation operators run as the user whom the data directory belongs to. File modes do not keep the
admin token, the logins and the database from them; a mount namespace does: in it an empty folder lies over the data
directory, with all in it that is no secret put back. What is added to the directory later is not seen, but below the
folders that were there. A user namespace lets an ordinary user make a mount namespace, and the second one inside of it
makes the mounts of the first one last.

Linux only, and not where the system forbids user namespaces (containers, some distributions): the runner then runs as
it would without, and the worker logs why. What an operator can do as this user anywhere else, it still can.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import sys
from pathlib import Path

from .runtime import system

DIRECTORY_VARIABLE = "CELERIAC_CONFINED_DATA_DIR"
# What makes a folder a data directory: that of the demo lies in that of the platform.
SECRETS = frozenset({"token", "token.server", "login.json", "pglite", "pglite.lock"})
ARTIFACTS = "artifacts"

CLONE_NEWNS, CLONE_NEWUSER = 0x00020000, 0x10000000
MS_RDONLY, MS_NOSUID, MS_NODEV, MS_REMOUNT, MS_BIND, MS_REC, MS_SLAVE = 1, 2, 4, 32, 4096, 16384, 1 << 19
ALL_IDS = f"0 0 {2**32 - 1}"


def hide(directory: Path) -> None:
    """Hides the secrets of a data directory from this process and its children. Raises OSError where that is refused.

    To be called before there are threads: a process that has some cannot change its user namespace.
    """
    (directory / ARTIFACTS).mkdir(mode=0o700, exist_ok=True)  # of a new installation, before its first run
    _enter_namespaces()
    _mount(None, "/", None, MS_REC | MS_SLAVE)
    kept = [entry for entry in directory.iterdir() if not _is_secret(entry)]
    links = {entry: entry.readlink() for entry in kept if entry.is_symlink()}
    # Opened now, for what was opened outside cannot be mounted here, and what lies below the empty folder not be named.
    descriptors = {entry: os.open(entry, os.O_PATH) for entry in kept if entry not in links}
    _mount("none", str(directory), "tmpfs", MS_NOSUID | MS_NODEV, "mode=0700,size=1m")
    for entry, descriptor in descriptors.items():
        if _is_folder(descriptor):
            entry.mkdir(mode=0o700)
        else:
            entry.touch(mode=0o600)
        _mount(f"/proc/self/fd/{descriptor}", str(entry), None, MS_BIND | MS_REC)
        os.close(descriptor)
    for entry, target in links.items():
        entry.symlink_to(target)
    _mount(None, str(directory), None, MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV)
    _enter_namespaces()  # mounts that come from a namespace of more rights cannot be taken apart
    with contextlib.suppress(OSError):
        os.chdir(Path.cwd())  # by its path: the folder below is what was entered before


def _is_secret(entry: Path) -> bool:
    # The prefixes also cover drafts, which come and go while the database and the scheduler start.
    if entry.name in SECRETS or entry.name.startswith(("token.", "pglite.lock.")):
        return True
    return entry.is_dir() and not entry.is_symlink() and any((entry / name).exists() for name in ("token", "pglite"))


def _is_folder(descriptor: int) -> bool:
    return Path(f"/proc/self/fd/{descriptor}").is_dir()


def _enter_namespaces() -> None:
    """A user namespace in which everybody is who they were, and a mount namespace in it."""
    user, group = os.geteuid(), os.getegid()
    if user != 0:
        _call("unshare", CLONE_NEWUSER | CLONE_NEWNS)
        _write("/proc/self/setgroups", "deny")
        _write("/proc/self/uid_map", f"{user} {user} 1")
        _write("/proc/self/gid_map", f"{group} {group} 1")
        return
    # Root keeps all users: only a process outside may map them.
    ready = os.pipe()
    process = os.getpid()
    helper = os.fork()
    if helper == 0:
        status = 1
        with contextlib.suppress(OSError):
            os.close(ready[1])
            if os.read(ready[0], 1):
                _write(f"/proc/{process}/uid_map", ALL_IDS)
                _write(f"/proc/{process}/gid_map", ALL_IDS)
                status = 0
        os._exit(status)
    try:
        _call("unshare", CLONE_NEWUSER | CLONE_NEWNS)
        os.write(ready[1], b"1")
    finally:
        for end in ready:  # a helper that still waits reads the end
            os.close(end)
        _, status = os.waitpid(helper, 0)
    if status != 0:
        raise PermissionError("users cannot be mapped")


def _write(path: str, text: str) -> None:
    descriptor = os.open(path, os.O_WRONLY)
    try:
        os.write(descriptor, text.encode())
    finally:
        os.close(descriptor)


def _mount(source: str | None, target: str, kind: str | None, flags: int, options: str | None = None) -> None:
    texts = [None if text is None else text.encode() for text in (source, target, kind, options)]
    _call("mount", texts[0], texts[1], texts[2], ctypes.c_ulong(flags), texts[3])


def _call(name: str, *arguments: object) -> None:
    if system.call_linux(name, *arguments) != 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{name}: {os.strerror(number)}")


def is_own(directory: Path) -> bool:
    """True for a folder that only its owner can enter. Others hold more than an installation: they stay as they are."""
    return directory.is_dir() and directory.stat().st_mode & 0o077 == 0


def can_hide(directory: Path) -> bool:
    """Tries it in a process of its own, for half of it is worse than nothing."""
    child = os.fork()
    if child == 0:
        status = 1
        with contextlib.suppress(BaseException):
            hide(directory)
            status = 0 if not any((directory / name).exists() for name in SECRETS) else 1
        os._exit(status)
    return os.waitpid(child, 0)[1] == 0


def try_hide(directory: Path) -> str | None:
    """Returns the reason if secrets stay visible."""
    if not is_own(directory):
        has_secrets = any(os.access(directory / name, os.R_OK) for name in SECRETS)
        return "other users can enter the data directory; close it with chmod 700" if has_secrets else None
    if not system.IS_LINUX:
        return "only Linux can hide it"
    if not can_hide(directory):
        return "this system forbids user namespaces"
    hide(directory)
    return None


def main() -> int:
    named = os.environ.get(DIRECTORY_VARIABLE, "")
    unconfined = try_hide(Path(named).resolve()) if named else None
    from .runner.__main__ import main as run

    return run(unconfined)


if __name__ == "__main__":
    sys.exit(main())
