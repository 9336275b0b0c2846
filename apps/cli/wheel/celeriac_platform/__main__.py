"""The `celeriac` command of the wheel. It hands over to Node.js."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

ROOT = Path(__file__).parent
EXIT_UNAVAILABLE = 69
INSTALLERS = {
    "darwin": "brew install node",
    "win32": "winget install OpenJS.NodeJS.LTS",
}


def main() -> NoReturn:
    command = [find_node(), str(ROOT / "apps/cli/bin/celeriac.cjs"), *sys.argv[1:]]
    os.environ["CELERIAC_WHEEL_PYTHON"] = sys.executable
    if sys.platform == "win32":
        # Windows cannot replace a process. Its console sends Ctrl-C to both, and Node.js decides when to end.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(command))
    os.execv(command[0], command)


def find_node() -> str:
    oldest = json.loads((ROOT / "package.json").read_bytes())["engines"][
        "node"
    ].removeprefix(">=")
    # Conda keeps node beside Python, in a folder that is on the PATH only after activation.
    beside = shutil.which("node", path=Path(sys.executable).parent)
    faults = []
    for node in filter(None, (shutil.which("node"), beside)):
        fault = find_fault(node, oldest)
        if fault is None:
            return node
        faults.append(fault)
    refuse(oldest, faults[0] if faults else "there is no node on your PATH")


def find_fault(node: str, oldest: str) -> str | None:
    try:
        version = subprocess.check_output(
            [node, "--version"], stdin=subprocess.DEVNULL, text=True
        ).strip()
    except (OSError, subprocess.CalledProcessError):
        return f"{node} does not start"
    if parse_version(version) < parse_version(oldest):
        return f"{node} is {version}"
    return None


def parse_version(text: str) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", text)]


def refuse(oldest: str, found: str) -> NoReturn:
    is_conda = Path(sys.prefix, "conda-meta").is_dir()
    installer = (
        f'conda install -c conda-forge "nodejs>={oldest}"'
        if is_conda
        else INSTALLERS.get(sys.platform)
    )
    other = f", or with: {installer}" if installer else ""
    print(f"Celeriac needs Node.js {oldest} or newer, but {found}.", file=sys.stderr)
    print(
        f"next: install it from https://nodejs.org/en/download{other}", file=sys.stderr
    )
    sys.exit(EXIT_UNAVAILABLE)


if __name__ == "__main__":
    main()
