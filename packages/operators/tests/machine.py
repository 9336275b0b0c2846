"""Leaves out tests that need a program which `npm test` did not find."""

import os
import sys

import pytest

needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def needs(name):
    """`name` is from scripts/requirements.mjs. Any reason that starts with "needs" is reported, and fails CI."""
    if name in os.environ.get("TEST_MISSING", "").split(","):
        pytest.skip(f"needs {name}")
