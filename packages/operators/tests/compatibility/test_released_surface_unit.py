"""Python code that follows the manual of the last release keeps working."""

import re
from pathlib import Path

import pytest

from celeriac import Client
from celeriac.context import Context
from python_surface import describe, describe_package, find_breaks, omit_undocumented

ROOT = Path(__file__).parents[4]


def read_released():
    lines = (ROOT / "test/surface/released.txt").read_text().splitlines()
    return [line for line in lines if line.startswith("python ")]


def test_released_names_and_signatures_still_exist():
    assert find_breaks(read_released(), describe_package()) == [], (
        "If users gain from the break, delete each removed line from test/surface/released.txt, "
        "add each added one, and put the upgrade step in CHANGELOG.md"
    )


def test_a_removed_method_and_a_property_that_became_a_method_are_breaks(monkeypatch):
    monkeypatch.delattr(Client, "approvals")
    monkeypatch.setattr(Context, "due_at", lambda self: None)
    assert find_breaks(read_released(), describe_package()) == [
        "removed: python celeriac.Client.approvals is callable",
        "removed: python ctx.due_at is an attribute",
    ]


def test_a_release_records_only_the_names_in_the_manual():
    offered, hidden = "python ctx.due_at is an attribute", "python ctx.after_commit is callable"
    assert omit_undocumented([offered, hidden]) == [offered]


def test_every_import_in_the_manual_is_part_of_the_surface():
    text = "\n".join(page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md"))
    imports = re.findall(r"^from (celeriac[\w.]*) import ([\w, ]+)$", text, re.MULTILINE)
    names = {f"{module}.{name}" for module, listed in imports for name in listed.split(", ")}
    surface = "\n".join(describe_package())
    assert names
    assert [name for name in names if not re.search(rf"python {name}\b", surface)] == []


@pytest.mark.parametrize(
    ("changed", "breaks"),
    [
        (lambda a, b=1: None, ["removed: f takes c"]),
        (lambda a, renamed=1, *, c=2: None, ["removed: f takes b", "removed: f takes b at 1"]),
        (lambda a, new=0, b=1, *, c=2: None, ["removed: f takes b at 1"]),
        (lambda a, *, b=1, c=2: None, ["removed: f takes b at 1"]),
        (lambda a, b=1, *, c=2, new: None, ["added: f requires new"]),
        (lambda a, b, *, c=2: None, ["added: f requires b"]),
        (lambda a, b=1, new=0, *, other=0, c=2: None, []),
        (lambda a=0, b=1, c=2: None, []),
    ],
    ids=["removed", "renamed", "moved", "keyword only", "new required", "now required", "new optional", "relaxed"],
)
def test_a_changed_parameter_is_a_break_if_a_released_call_would_notice(changed, breaks):
    assert find_breaks(describe("f", lambda a, b=1, *, c=2: None), describe("f", changed)) == breaks
