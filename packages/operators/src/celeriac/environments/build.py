"""Builds an environment with uv. It holds only the packages that the worker's Python lacks in the right version."""

from __future__ import annotations

import fcntl
import json
import os
import re
import secrets
import shutil
import site
import subprocess
import sys
import sysconfig
import tempfile
import time
import venv
from pathlib import Path
from typing import IO

from ..errors import OperatorError
from ..masking import hide_logins
from ..runtime import limits
from ..runtime.extras import import_extra
from . import folders
from .index_settings import load_index_settings
from .requirements import ALWAYS, UnusableRequirements, find_versions, normalize_name

SOURCES = str(Path(__file__).parents[2])
_FINAL_FAILURES = ("No solution found", "Failed to build", "Failed to parse")
_ERROR_LINES = 30


def list_worker_folders() -> list[str]:
    """The folders in which the worker's Python has its packages."""
    own = [*site.getsitepackages(), *([site.getusersitepackages()] if site.ENABLE_USER_SITE else [])]
    return [entry for entry in sys.path if entry in own]


def build_once(folder: Path, requirements: list[str], versions: dict[str, str]) -> folders.Stamp:
    """Builds the environment, or waits for another process that does. The caller has marked the folder as in use."""
    names = ", ".join(requirements) or "this worker's packages"
    waiting = f"waiting for another process that is building the environment for {names}"
    with folders.take_lock(folder.with_suffix(".build"), fcntl.LOCK_EX, lambda: print(waiting, flush=True)) as lock:
        if stamp := folders.read_stamp(folder):
            return stamp
        print(f"building the environment for {names}; later runs reuse it", flush=True)
        started = time.monotonic()
        shutil.rmtree(folder, ignore_errors=True)
        try:
            with folders.mark_in_use(folder.parent / folders.DOWNLOADS):
                stamp = _Builder(folder, requirements, lock).build(versions)
        except BaseException:
            shutil.rmtree(folder, ignore_errors=True)
            raise
        finally:
            folders.trim(folder.parent)
        folders.write_stamp(folder, stamp)
    print(f"the environment is ready after {time.monotonic() - started:.1f} s", flush=True)
    return stamp


class _Builder:
    def __init__(self, folder: Path, requirements: list[str], lock: IO[bytes]) -> None:
        self._folder, self._requirements, self._lock = folder, requirements, lock
        self._python = str(folder / "bin" / "python")
        self._packages = sysconfig.get_path("purelib", "venv", {"base": str(folder)})
        self._subject = f"the requirements {', '.join(requirements)}"
        self._hint = ""

    def build(self, versions: dict[str, str]) -> folders.Stamp:
        venv.create(self._folder, symlinks=True)
        # Python reads these files by name, so the environment's own `.pth` files come first.
        layers = "".join(f"import site; site.addsitedir({each!a})\n" for each in [SOURCES, *list_worker_folders()])
        Path(self._packages, "zz-celeriac.pth").write_text(layers, encoding="ascii")
        installed = self._install(versions) if self._requirements else []
        found = find_versions([*self._requirements, *ALWAYS], [self._packages, *list_worker_folders()])
        return {"build": secrets.token_hex(8), "versions": found, "preload": self._check_imports(installed)}

    def _install(self, versions: dict[str, str]) -> list[str]:
        """A dry run against the worker's Python says what is missing. It keeps that Python's versions where it can."""
        variables, options = load_index_settings(self._folder)
        variables["UV_CACHE_DIR"] = os.environ.get("UV_CACHE_DIR") or str(self._folder.parent / folders.DOWNLOADS)
        uv = [import_extra("uv").find_uv_bin(), "pip", "install", "--color=never", "--no-python-downloads", *options]
        if versions:
            # A model's versions replace the worker's constraints, so that a new constraint cannot stop it from loading.
            pinned = "".join(f"{name}=={version}\n" for name, version in versions.items())
            (self._folder / "constraints.txt").write_text(pinned, encoding="utf-8")
            variables["UV_CONSTRAINT"] = "constraints.txt"
        elif "UV_CONSTRAINT" in variables:
            self._hint = " The constraints in the worker's pip or uv settings also apply."
        resolve = ["--dry-run", "--output-format=json", "--break-system-packages"]
        wanted = [*self._requirements, *ALWAYS]
        plan = json.loads(self._run_uv([*uv, *resolve, "--python", sys.executable, "--", *wanted], variables))
        added = [each for each in plan["changes"] if each["action"] != "uninstalled" and each["name"] != "celeriac"]
        pins = [f"{each['name']}=={each['version']}" for each in added]
        if pins:
            print(f"installing {', '.join(pins)}", flush=True)
            install = ["--no-deps", "--compile-bytecode", "--python", self._python]
            self._run_uv([*uv, *install, "--", *pins], variables, is_logged=True)
        return pins

    def _run_uv(self, command: list[str], variables: dict[str, str], *, is_logged: bool = False) -> str:
        code, output, lines = self._run(command, variables, is_logged=is_logged)
        if code == 0:
            return output
        start = next((index for index, line in enumerate(lines) if line.startswith(("error", "×"))), 0)
        cause = re.sub(r"\b(error|cause): |[×╰├─▶│]", "", " ".join(lines[start:][:_ERROR_LINES]))
        if any(text in cause for text in _FINAL_FAILURES):
            raise UnusableRequirements(f"{self._subject} cannot be installed: {cause}{self._hint}")
        raise OperatorError(f"{self._subject} could not be fetched: {cause or f'uv ended with {code}'}")

    def _check_imports(self, installed: list[str]) -> list[str]:
        """Returns the modules that can be imported ahead. Raises UnusableRequirements if tables cannot be exchanged."""
        names = [normalize_name(re.split(r"[^\w.-]", text)[0]) for text in self._requirements]
        code, output, lines = self._run([self._python, "-P", "-m", f"{__package__}.import_check", *names], {})
        modules = output.split()
        if modules:
            return modules
        if code < 0 and not lines:
            raise OperatorError(f"the check of {self._subject} was killed by signal {-code}")
        raise UnusableRequirements(
            f"{self._subject} break pandas or pyarrow, which carry the tables: {lines[-1] if lines else code}. They "
            f"installed {', '.join(installed)}; choose versions that work together (old packages often need numpy<2)"
        )

    def _run(
        self, command: list[str], variables: dict[str, str], *, is_logged: bool = False
    ) -> tuple[int, str, list[str]]:
        """The exit code, stdout, and the lines of stderr."""
        with tempfile.TemporaryFile("w+", dir=self._folder) as output, limits.lift_memory_limit():
            # The process inherits the lock, so nobody builds here while it outlives a builder that was killed.
            process = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.PIPE,
                cwd=self._folder,
                env=os.environ | variables,
                pass_fds=[self._lock.fileno()],
                errors="replace",
            )
            lines = []
            with process:
                try:
                    for line in filter(None, map(str.strip, process.stderr or [])):
                        lines.append(hide_logins(line))
                        if is_logged and not line.startswith(("+", "Using ")):
                            print(f"  {lines[-1]}", flush=True)
                    process.wait()
                finally:
                    process.kill()
            output.seek(0)
            return process.returncode, output.read(), lines
