"""Installs the wheel's requirements into this environment, for `celeriac setup`."""

import argparse
import subprocess
import sys
from importlib.metadata import requires
from importlib.util import find_spec

from packaging.requirements import Requirement


def list_requirements(extras: list[str]) -> list[str]:
    """An installer that is asked for `celeriac[extra]` might fetch another project of that name from an index."""
    wanted = []
    for each in map(Requirement, requires("celeriac") or ()):
        if each.marker is None or any(
            each.marker.evaluate({"extra": name}) for name in ["", *extras]
        ):
            each.marker = None
            wanted.append(str(each))
    return wanted


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--extra", action="append", default=[])
    parser.add_argument("requirements", nargs="*")
    options = parser.parse_args()
    # An environment that uv made has no pip.
    pip = ["pip", "install", "--disable-pip-version-check", "--no-input"]
    installer = (
        pip
        if find_spec("pip")
        else ["uv", "pip", "install", "--python", sys.executable]
    )
    requirements = [*list_requirements(options.extra), *options.requirements]
    sys.exit(subprocess.call([sys.executable, "-P", "-m", *installer, *requirements]))
