"""The settings of a whole DAG, the variables of a project, and the syntax check of the command line."""

import json
import runpy
from datetime import UTC, datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
import yaml

from celeriac import CeleriacError, DagError, current_run, dag, send_task, wait
from celeriac.sdk.folder.finding import Source, find_dag_sources
from celeriac.sdk.folder.syntax import check_snippets


def test_a_docstring_adds_one_line_to_the_document():
    def flow(days: int = 1):
        """Loads "orders".

        每天.

        Args:
            days: How many.
        """
        wait.duration(1)

    first, _, rest = dag(flow).to_yaml().partition("\n")
    assert yaml.safe_load(first) == {"description": 'Loads "orders".\n\n每天.'}
    assert rest == dag(description=None)(flow).to_yaml()


def test_a_date_moves_by_a_timedelta():
    @dag
    def flow():
        day = current_run.due_date - timedelta(days=4) + timedelta(days=1)
        send_task("t", [day, f"{day:%m/%d}", timedelta(minutes=90) + current_run.due_at], when=day.month == 2)

    calls, due = [], datetime(2024, 3, 1, tzinfo=UTC)
    flow.test(inputs={"t": calls.append}, interval=(due, due))
    assert calls[0]["args"] == ["2024-02-27", "02/27", "2024-03-01T01:30:00.000Z"]


def test_an_sql_file_gets_its_variables_as_on_the_command_line(tmp_path):
    cases = json.loads((Path(__file__).parents[4] / "test/data/sql-variables.json").read_text())
    (tmp_path / "celeriac.project.yaml").write_text(json.dumps({"name": "p", "variables": cases["variables"]}))
    (tmp_path / "flow.py").write_text(
        "from celeriac import dag, ops\n@dag\ndef flow(): ops.execute_sql(connection='db', file='q.sql', id='q')"
    )
    flow = runpy.run_path(str(tmp_path / "flow.py"))["flow"]
    for written, filled in cases["filled"]:
        (tmp_path / "q.sql").write_text(written)
        assert flow.compile().nodes["q"].details["params"]["sql"] == filled
    for written, fault in cases["refused"]:
        (tmp_path / "q.sql").write_text(written)
        with pytest.raises(DagError, match=fault):
            flow.compile()


def test_the_target_chooses_values_pauses_schedules_and_guards_its_server(tmp_path, monkeypatch):
    (tmp_path / "celeriac.project.yaml").write_text(
        "name: p\ndefault_target: a\nvariables: {v: [NO, 010, 1e3, 2024-01-01, 1:30]}\n"
        "targets: {a: {start_paused: true}, b: {server: 'https://b.invalid', variables: {v: [1]}}}"
    )
    (tmp_path / "flow.py").write_text(
        "from celeriac import dag, send_task, variable\n@dag(schedule='@daily')\n"
        "def flow(): send_task('t', variable('v'))\n@dag\ndef wrong(): variable('vv')\n"
    )
    module = runpy.run_path(str(tmp_path / "flow.py"))
    document = module["flow"].compile()
    assert document.nodes["t"].details["args"] == ["NO", 10, 1000.0, "2024-01-01", "1:30"]
    assert "start_paused: true" in document.source
    with pytest.raises(CeleriacError, match="CELERIAC_TARGET=b"):
        document.project.require_server("https://b.invalid:443/")
    with pytest.raises(DagError, match="line 5: there is no variable vv"):
        module["wrong"].compile()
    monkeypatch.setenv("CELERIAC_TARGET", "b")
    assert module["flow"].compile().nodes["t"].details["args"] == [1]
    assert "start_paused" not in module["flow"].to_yaml()


def test_an_edition_is_accepted_without_effect(tmp_path):
    (tmp_path / "flow.py").write_text(
        "from celeriac import current_run, send_task\ndef flow(): send_task('t', [current_run.due_date])\n"
    )
    flow = runpy.run_path(str(tmp_path / "flow.py"))["flow"]
    plain = dag(flow).to_yaml()
    assert plain.startswith("name: flow\ndag:")
    assert dag(edition=2027)(flow).to_yaml().replace("edition: 2027\n", "") == plain
    (tmp_path / "celeriac.project.yaml").write_text("name: p\nedition: 2027")
    assert dag(flow).to_yaml() == plain


@pytest.mark.parametrize(
    ("text", "is_imported"),
    [
        ("from lib import Factory\nFactory.make('us')", True),
        ("from lib import shared\nshared.make('us')", True),
        ("import lib\n@lib.nightly\ndef flow(): test_split()\ndef test_split(): pass", True),
        ("import lib\n@lib.nightly\ndef flow(): pass\ndef test_flow(): pass", False),
        ("from lib import common\n@common\ndef flow(): pass", True),
        ("import lib\n@lib.risk\ndef flow(): pass", True),
        ("from lib import risk\ndef make():\n    @risk\n    def flow(): pass\nmake()", True),
        ("from lib import eu\ndef main(): print(eu.test(), eu())\nmain()", False),
        ("from lib import eu\neu.test()", False),
        ("import lib\nif __name__ == '__main__': lib.Factory.make('us')", False),
    ],
)
def test_only_a_file_that_creates_dags_is_imported(tmp_path, text, is_imported):
    (tmp_path / "lib.py").write_text(
        "from celeriac import dag\nnightly = dag(schedule='@daily')\n"
        "class Factory:\n    def make(name): return nightly(print)\neu = Factory.make('eu')\nshared = Factory()\n"
        "common = dag(**COMMON)\ndef team_dag(team): return dag(owner=team)\nrisk = team_dag('risk')"
    )
    (tmp_path / "ab_test.py").write_text(text)
    source = Source(tmp_path / "ab_test.py")
    assert (source in find_dag_sources([source, Source(tmp_path / "lib.py")]) and not source.is_test()) == is_imported


def check(language, text):
    return [
        (each["code"], each["line"]) for each in check_snippets({"snippets": [{"language": language, "text": text}]})
    ]


@pytest.mark.parametrize(
    ("language", "text"),
    [
        ("duckdb", "SELECT DATE ${{ run.due_date }} - INTERVAL ${{ item }} DAY FROM t1 USING SAMPLE ${{ item }}"),
        ("duckdb", "SELECT {'a' :b}, l[ :n], '${{ item }}' FROM t1 WHERE a IN (${{ item }}) LIMIT ${{ item }};"),
        ("duckdb", "SELECT\u00a0'é'\nFROM t1 -- it's"),
        ("expression", "CASE WHEN a > ${{ parameters.n }} THEN 1 END"),
        ("bound", "INSERT INTO s_${{ item }} VALUES (:a, b::text) ON CONFLICT (a) DO NOTHING; VACUUM FULL t"),
        (
            "bound",
            "INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE a = 1; SELECT 1 LIMIT 1, 2; REPLACE INTO t SET a=1",
        ),
        ("bound", "SELECT a FROM t # rows; updated daily"),
        ("bound", "CREATE RULE r AS ON INSERT TO t DO ALSO (INSERT INTO a VALUES (1); UPDATE b SET n = 1)"),
        ("bound", "# it's MySQL\nSELECT 1 #it's (\n"),
        ("bound", "SELECT 'it\\'s ('"),
        ("bound", "SELECT [a (b], [it's] FROM t"),
        ("bound", "DO $x$ BEGIN selec; END $x$; REFRESH MATERIALIZED VIEW v; RESET ALL; RELEASE a; DECLARE c"),
        ("bound", "CREATE TRIGGER a AFTER INSERT ON t BEGIN UPDATE t SET a = 1; END"),
        ("bound", "SELECT date_add(d, INTERVAL -1 DAY); SELECT * INTO b FROM a; SELECT j ? 'a'"),
        ("bound", "SELECT * FORM t -- celeriac: unchecked"),
        ("python", "\ufeffimport missing\nraise SystemExit('\\d')"),
    ],
)
def test_working_code_is_accepted(language, text):
    assert check(language, text) == []


@pytest.mark.parametrize(
    ("language", "text", "found"),
    [
        ("duckdb", "SELEC 1", ("code_syntax", 1)),
        ("duckdb", "SELECT '数据数据数据', ${{ item }}\nFROM FROM\nt1", ("code_syntax", 2)),
        ("expression", "a > AND", ("code_syntax", 1)),
        ("bound", "SELECT 1;\nSELEC 1", ("code_syntax", 2)),
        ("bound", "SELECT 1;\nSELECT count(a FROM t", ("code_syntax", 2)),
        ("bound", "SELECT 'a", ("code_syntax", 1)),
        ("bound", "SELECT :a\nFROM t\nWHER a = 1", ("doubtful_sql", 3)),
        ("python", "x = 1\nreturn x", ("code_syntax", 2)),
    ],
)
def test_broken_code_is_reported_with_its_line(language, text, found):
    assert check(language, text) == [found]


PARIS = ZoneInfo("Europe/Paris")
LONG_DAY = datetime(2026, 10, 24, 22, tzinfo=UTC), datetime(2026, 10, 25, 23, tzinfo=UTC)


def find_date(interval, **settings):
    calls = []
    follower = dag(name="follower", **settings)(lambda: send_task("t", [current_run.interval_date]))
    follower.test(inputs={"t": calls.append}, interval=interval)
    return calls[0]["args"][0]


def test_a_follower_has_the_dates_of_its_first_dag_source(capsys):
    source = dag(name="source", schedule="@daily", timezone="Europe/Paris")(lambda: wait.duration(0))
    middle = dag(name="middle", after=[source])(lambda: wait.duration(0))
    assert find_date(LONG_DAY, after=[{"dataset": 7}, middle, "other"], timezone="UTC") == "2026-10-25"
    assert find_date(LONG_DAY, after=[source], schedule="0 22 * * *") == "2026-10-24"
    assert find_date([each.astimezone(PARIS) for each in LONG_DAY], after=["source"]) == "2026-10-25"
    assert find_date([each.astimezone(ZoneInfo("UTC")) for each in LONG_DAY], after=["source"]) == "2026-10-24"
    assert capsys.readouterr().err == ""
    assert find_date(LONG_DAY, after=["source"]) == "2026-10-24"
    assert "ZoneInfo" in capsys.readouterr().err


def test_silence_reaches_the_document():
    flow = dag(name="quiet", silence=["sources_out_of_step"])(lambda: wait.duration(0))
    assert yaml.safe_load(flow.to_yaml())["silence"] == ["sources_out_of_step"]
