"""Runs strict mypy on every Python source file of the checkout in the current directory, except the exempt ones."""

import subprocess
import sys
from collections import defaultdict
from pathlib import Path

CONFIG = Path(__file__).resolve().parents[1] / "mypy.ini"
EXEMPT = Path("packages/operators/mypy-exempt.txt")
TEST_FOLDERS = {"test", "tests", "tests_spark"}


def list_sources() -> set[Path]:
    """Includes untracked files, so that a new file is checked before its first commit."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.py", "*.pyi"]
    paths = map(Path, subprocess.check_output(command, text=True).split("\0"))
    return {path for path in paths if path.is_file() and ("src" in path.parts or TEST_FOLDERS.isdisjoint(path.parts))}


def find_import_root(path: Path) -> Path:
    return next((folder for folder in path.parents if not (folder / "__init__.py").exists()), Path())


def main() -> int:
    sources = list_sources()
    exempt = {EXEMPT.parent / line for line in EXEMPT.read_text().splitlines() if line and not line.startswith("#")}
    stale = sorted(exempt - sources)
    for path in stale:
        print(f"{EXEMPT}: {path} is not a source file; remove its line")
    # One run per import root, because mypy refuses two files with the same module name.
    groups: defaultdict[Path, list[Path]] = defaultdict(list)
    for path in sorted(sources - exempt):
        groups[find_import_root(path)].append(path)
    mypy = [sys.executable, "-m", "mypy", f"--config-file={CONFIG}", "--no-error-summary"]
    exit_codes = [subprocess.call([*mypy, *paths]) for paths in groups.values()]
    return int(bool(stale) or any(exit_codes))


if __name__ == "__main__":
    sys.exit(main())
