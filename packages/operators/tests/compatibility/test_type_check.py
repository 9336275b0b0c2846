"""The type check of `npm run lint:python`, on a checkout of its own."""

import subprocess
import sys
from pathlib import Path

from machine import needs

SCRIPT = Path(__file__).parents[4] / "scripts" / "check_python_types.py"
EXEMPT = "packages/operators/mypy-exempt.txt"
UNTYPED = "def double(n):\n    return n * 2\n"


def check(folder, files, exempt):
    needs("git")
    subprocess.run(["git", "init", "-q", folder], check=True)
    for name, text in {**files, EXEMPT: "\n".join(exempt)}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    done = subprocess.run([sys.executable, SCRIPT], cwd=folder, capture_output=True, text=True)
    return done.returncode, done.stdout.splitlines()


def test_new_files_fail_if_untyped_or_wrongly_typed_without_being_listed(tmp_path):
    files = {
        "packages/operators/src/shop/__init__.py": "",
        "packages/operators/src/shop/old.py": UNTYPED + "def name() -> str:\n    return 1\n",
        "packages/operators/src/shop/wrong.py": "from .old import name\ncount: int = name()\n",
        "examples/a-b/untyped.py": UNTYPED,
    }
    code, lines = check(tmp_path, files, ["src/shop/old.py"])
    assert code == 1
    assert [(line.split(":")[0], line.split()[-1]) for line in lines] == [
        ("examples/a-b/untyped.py", "[no-untyped-def]"),
        ("packages/operators/src/shop/wrong.py", "[assignment]"),
    ]


def test_exempt_files_and_tests_need_no_types(tmp_path):
    files = {"packages/operators/old.py": UNTYPED, "a/tests/helper.py": UNTYPED}
    assert check(tmp_path, files, ["old.py"]) == (0, [])


def test_an_exempt_file_that_is_gone_fails(tmp_path):
    advice = f"{EXEMPT}: packages/operators/gone.py is not a source file; remove its line"
    assert check(tmp_path, {}, ["gone.py"]) == (1, [advice])
