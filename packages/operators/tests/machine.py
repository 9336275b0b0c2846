"""Leaves out tests that need a program which `npm test` did not find."""

import importlib.util
import os
import re
import sys

import pytest

MISSING = os.environ.get("TEST_MISSING", "").split(",")
needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")


def needs(name):
    """`name` is from scripts/requirements.mjs. Any reason that starts with "needs" is reported, and fails CI."""
    if name in MISSING:
        pytest.skip(f"needs {name}")


def mark_missing_library(report):
    """Leaves out a test that could not load OpenMP, or ONNX Runtime on an Intel Mac."""
    errors = "\n".join(re.findall(r"^E .*", report.longreprtext, re.MULTILINE)) if report.failed else ""
    if "OpenMP" in MISSING and re.search(r"libg?omp", errors):
        name = "OpenMP"
    elif "onnxruntime" in errors and importlib.util.find_spec("onnxruntime") is None:
        name = "ONNX Runtime"
    else:
        return report
    report.outcome, report.longrepr = "skipped", (report.fspath, 0, f"Skipped: needs {name}")
    return report
