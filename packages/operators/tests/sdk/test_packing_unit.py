"""The files of a project that travel with the operators of a `@dag`."""

import contextlib
import subprocess
import sys

import pyarrow as pa
import pytest

from celeriac import DagError
from celeriac.sdk.packing import selection
from celeriac.sdk.packing.jobs import merge_excerpts, run_jobs
from celeriac.steps.program import Program

FILES = {
    "celeriac.project.yaml": "name: shop",
    ".gitignore": "*.local\n__pycache__\n",
    "shop_paths.py": "from pathlib import Path\nROOT = Path(__file__).parent\nSQL = ROOT / 'sql'\n"
    "N = 2\ndef f(): return 2",
    "sql/a.sql": "A",
    "sql/deep/b.sql": "B",
    "sql/notes.md": "",
    "dags/rates.local": "R",
    "dags/database.ini": "[shop]\npassword = made-up-41x9\n",
    "dags/out/old.csv": "",
}
FLOW = """\
import glob, importlib, os
from pathlib import Path
import shop_paths
from shop_paths import SQL
from celeriac import Dataset, dag, operator, ops, script
HERE = Path(__file__).resolve().parent
@operator(files={files})
def step(rows, name: str = "a"):
    return rows.assign(x={expression})
@dag
def flow(rows: Dataset):
    {call}
"""


@pytest.fixture
def load(tmp_path, monkeypatch):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    monkeypatch.syspath_prepend(tmp_path)

    def load_flow(expression="1", files=(), call="step(rows)"):
        file = tmp_path / "dags/flow.py"
        file.write_text(FLOW.format(expression=expression, files=list(files), call=call))
        values = {"__name__": "flow", "__file__": str(file)}
        exec(compile(file.read_text(), str(file), "exec"), values)
        return values["flow"]

    yield load_flow
    sys.modules.pop("shop_paths", None)


def list_data(flow):
    (files,) = flow.compile().bundles.values()
    return [name.replace("__parent__", "..") for name in files if not name.endswith(".py")]


@pytest.mark.parametrize(
    ("expression", "sent"),
    [
        ("open('sql/a.sql').read()", ["sql/a.sql"]),
        ("open('../sql/a.sql').read()", ["../sql/a.sql"]),
        ("open(f'sql/{name}.sql').read()", ["sql/a.sql"]),
        ("open(glob.glob('sql/*.sql')[0]).read()", ["sql/a.sql"]),
        ("(HERE.parent / 'sql' / 'a.sql').read_text()", ["../sql/a.sql"]),
        ("(Path(__file__).parents[1] / 'sql' / name).with_suffix('.sql').read_text()", ["../sql/a.sql"]),
        ("open(os.path.join(os.path.dirname(__file__), '..', 'sql', name + '.sql')).read()", ["../sql/a.sql"]),
        ("(SQL / f'{name}.sql').read_text()", ["sql/a.sql"]),
        ("min(shop_paths.SQL.rglob('*.sql')).read_text()", ["sql/a.sql", "sql/deep/b.sql"]),
        ("min(os.listdir(SQL))[0].upper()", ["sql/a.sql", "sql/notes.md"]),
        ("'A' or rows.to_csv(f'out/{name}.csv') or rows['sql'] or f'{name}.ini'", []),
    ],
)
def test_a_file_is_sent_to_where_the_code_looks_for_it(load, tmp_path, capsys, expression, sent):
    flow = load(expression)
    assert (list_data(flow), capsys.readouterr().err) == (sent, "")
    (files,) = flow.compile().bundles.values()
    (tmp_path / "sql/a.sql").write_text("edited afterwards")
    source = {"code": None, "file": "flow.py", "function": "step", "files": files, "params": {}}
    with contextlib.closing(Program(source)) as program:
        assert program.transform(pa.table({"x": [1]}), ("rows", "table")).to_pydict() == {"x": ["A"]}


@pytest.mark.parametrize(
    ("options", "sent", "warning"),
    [
        ({"expression": "open('rates.local')"}, [], "flow.py, line 9: rates.local is ignored by git, so it is not"),
        ({"expression": "open('database.ini')"}, [], "database.ini seems to hold a secret"),
        ({"expression": "importlib.import_module(name)"}, [], "line 9: the name of this module is computed"),
        ({"files": ["*.local"]}, [], "rates.local is ignored by git, so it is not"),
        ({"files": ["rates.local", "../sql/*.sql"]}, ["../sql/a.sql", "rates.local"], ""),
        ({"call": "step(rows, 'sql/a.sql')"}, ["sql/a.sql"], ""),
        ({"call": "ops.command(connection='dbt', folder=SQL).for_each([1])"}, ["a.sql", "deep/b.sql", "notes.md"], ""),
    ],
)
def test_a_wanted_file_is_sent_or_reported(load, capsys, options, sent, warning):
    assert list_data(load(**options)) == sent
    printed = capsys.readouterr().err
    assert warning in printed if warning else printed == ""


@pytest.mark.parametrize("options", [{"files": ["../.."]}, {"call": "ops.command(connection='a', folder='../..')"}])
def test_nothing_outside_the_project_can_be_listed(load, options):
    with pytest.raises(DagError, match="is outside the project"):
        load(**options).compile()


def test_listed_python_files_are_data_and_do_not_replace_the_operator(load, tmp_path, capsys):
    (tmp_path / "dags/template.py").write_text("{% if %}")
    (files,) = load(files=["*.py"]).compile().bundles.values()
    assert files["template.py"] == "{% if %}"
    assert "@dag" not in files["flow.py"]
    assert "template.py, line 1: Python 3." in capsys.readouterr().err


def test_an_included_folder_brings_no_earlier_output_of_a_script(load, tmp_path):
    (tmp_path / "dags/train.py").write_text("# celeriac: include out")
    (tmp_path / "dags/out/labels.txt").write_text("")
    assert list_data(load(call="script('train.py', outputs={'out/old.csv': Path})")) == ["out/labels.txt"]


def test_the_files_of_a_script_start_only_at_the_dag(load, tmp_path):
    for name in ("out/train.py", "rates.csv"):
        (tmp_path / "dags" / name).write_text("")
    assert list_data(load(call="script('out/train.py', files=['*.csv'])")) == ["rates.csv"]


def test_only_an_edit_to_its_own_files_changes_an_operator(load, tmp_path):
    flow = load("list(SQL.glob('*.sql'))")
    before = flow.to_yaml()
    (tmp_path / "sql/notes.md").write_text("edited")
    assert flow.to_yaml() == before
    (tmp_path / "sql/new.sql").write_text("")
    assert flow.to_yaml() != before


def test_files_that_are_too_large_are_named(load, tmp_path):
    with (tmp_path / "sql/a.sql").open("wb") as file:
        file.truncate(selection.MAX_BYTES + 1)
    with pytest.raises(DagError, match=r"the largest are sql/a\.sql"):
        load("open('sql/a.sql') or 1").compile()


@pytest.mark.parametrize(("old", "line"), [("N = 2", 4), ("return 2", 5)])
def test_a_module_that_was_edited_after_its_import_is_reported(load, tmp_path, capsys, old, line):
    flow = load("shop_paths.f() * shop_paths.N")
    (tmp_path / "shop_paths.py").write_text(FILES["shop_paths.py"].replace(old, f"{old}0"))
    flow.compile()
    assert f"shop_paths.py, line {line}: this file differs from the module" in capsys.readouterr().err


def test_parts_of_a_file_that_disagree_are_not_joined():
    assert merge_excerpts(["factor = 1", "factor = 2"]) is None


SCHEMA = "version: 2\nmodels:\n  - name: token\n"
PROFILE = "shop:\n  outputs:\n    dev:\n      password: BlueElephant\n"


def pack_dbt(folder, files):
    for name, text in {"dbt_project.yml": "model-paths:\n  - models\n  - token\nname: secrets", **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (packed,) = run_jobs([{"home": str(folder.parent), "path": folder.name, "is_folder": True}])
    return set(packed["bundle"]["files"]) - {"dbt_project.yml"}, packed["notes"]


def test_the_sources_of_dbt_are_sent_from_a_folder_of_any_name(tmp_path):
    sent = {
        "models/token/a.sql": "select access_token from {{ ref('b') }} where a.token = b.token",
        "models/credentials/deep/schema.yml": SCHEMA,
        "models/token.yml": SCHEMA,
        "tests/secrets/a.sql": "",
        "token/a.sql": "",
    }
    left = {"models/token/prod.yml": "password: Elephant", "models/token/a.txt": "", "secrets/users.sql": ""}
    (tmp_path / "shop/models/token").mkdir(parents=True)
    (tmp_path / "outside.sql").write_text("")
    (tmp_path / "shop/models/token/link.sql").symlink_to("../../secrets/users.sql")
    files, notes = pack_dbt(tmp_path / "shop", {**sent, **left, "models/token/.hidden.sql": ""})
    assert files == sent.keys()
    named = {*left, "models/token/link.sql", "secrets"} - {"secrets/users.sql"}
    assert {(note["message"].split()[0], note["is_error"]) for note in notes} == {(name, False) for name in named}


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("models/schema.yml", "unit_tests:\n  - name: a\n    rows:\n      - access_token: tok_123456"),
        ("models/token/a.sql", "\n\n\nselect dblink('host=db password=made-up-1') --"),
    ],
)
def test_a_dbt_project_is_not_sent_without_a_source_that_seems_to_hold_a_secret(tmp_path, name, text):
    files, [note] = pack_dbt(tmp_path / "shop", {name: text})
    assert (files, note["is_error"]) == (set(), True)
    assert all(part in note["message"] for part in (name, "line 4", "# celeriac: not a secret"))
    assert pack_dbt(tmp_path / "shop", {name: f"{text} # celeriac: not a secret"}) == ({name}, [])


@pytest.mark.parametrize("ignored", ["", "shop"])
def test_a_profile_with_a_password_stays_behind(tmp_path, ignored):
    subprocess.run(["git", "init", "--quiet", tmp_path], check=True)
    (tmp_path / ".gitignore").write_text(ignored)
    files, notes = pack_dbt(tmp_path / "shop", {"profiles.yml": PROFILE, "old/profiles.yml.bak": PROFILE})
    assert (files, [note["is_error"] for note in notes]) == (set(), [False, False])
