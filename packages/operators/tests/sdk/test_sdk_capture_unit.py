"""The code of an `@operator` travels: each test runs the bundle as a worker does, away from the original."""

import contextlib
import importlib
import linecache
import sys
import textwrap
from types import ModuleType

import pyarrow as pa
import pytest

from celeriac import DagError, Dataset, dag
from celeriac.errors import OperatorError
from celeriac.steps.program import Program

HEAD = "import pandas as pd\nfrom celeriac import operator\n"


def compile_step(step):
    return list(dag(lambda: step(Dataset(1, "rows", 2, []))).compile().nodes.values())[-1].bundle


def run_bundle(bundle):
    source = {"code": None, "file": bundle.entry, "function": bundle.function, "files": bundle.files, "params": {}}
    with contextlib.closing(Program(source)) as program:
        table = pa.table({"x": [1, 5]})
        if program.has_fit():
            program.fit(table, None)
        return program.transform(table, ("rows", "table")).to_pydict()


@pytest.fixture
def project(tmp_path, monkeypatch):
    """Writes files, and compiles `step` of one of them. Afterwards, none of the files can be imported."""

    def compile_project(files, module="pipeline", edit=None):
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(textwrap.dedent(text))
        with monkeypatch.context() as patch:
            patch.syspath_prepend(tmp_path)
            try:
                step = importlib.import_module(module).step
                if edit:
                    (tmp_path / f"{module}.py").write_text(edit)
                return compile_step(step)
            finally:
                for name, loaded in list(sys.modules.items()):
                    if str(vars(loaded).get("__file__")).startswith(str(tmp_path)):
                        del sys.modules[name]

    return compile_project


@pytest.fixture
def notebook(monkeypatch):
    """Runs cells as IPython does. test/install/notebook.slow.ts has a real kernel."""
    main = ModuleType("__main__")
    main._ih = [""]
    monkeypatch.setitem(sys.modules, "__main__", main)

    def run_cells(*cells):
        for cell in map(textwrap.dedent, cells):
            name = f"/tmp/ipykernel_1/{abs(hash(cell))}.py"
            monkeypatch.setitem(linecache.cache, name, (len(cell), None, cell.splitlines(keepends=True), name))
            main._ih.append(cell.rstrip("\n"))
            with contextlib.suppress(SyntaxError):
                exec(compile(cell, name, "exec"), vars(main))
        return compile_step(main.step)

    return run_cells


PIPELINE = """\
from __future__ import annotations
import dataclasses, enum, functools, re
import os.path
import xml.dom.minidom
import xml.sax.saxutils
from collections import namedtuple
from datetime import date
from math import *
from typing import TYPE_CHECKING
import numpy as np
import celeriac
if TYPE_CHECKING:
    import pandas as pd

UNUSED = open(__file__).close()
LIMIT = 1
LIMIT += 1
RULES = {}
Point = namedtuple("Point", "x y")
WORD, START, WEIGHTS = re.compile("a+", re.I), date(2026, 1, 31), np.array([1.5, np.inf])
double, triple = (lambda n: n * 2), (lambda n: n * 3)

class Size(enum.Enum):
    BIG = "big"

@dataclasses.dataclass
class Config:
    size: Size
    origin: Point

CONFIG = Config(Size.BIG, Point(1, 2))

@functools.cache
def fact(n):
    return 1 if n < 2 else n * fact(n - 1)

RULES["f"] = fact

def unused(): ...

@celeriac.operator(
    row_wise=True,
)
def step(rows: pd.DataFrame) -> pd.DataFrame:
    facts = [RULES["f"](3), triple(2), floor(pi), CONFIG.size.value, CONFIG.origin.y, START.day, WEIGHTS[1]]
    facts += [WORD.sub("", "bAa"), os.path.basename("a/b"), xml.sax.saxutils.escape("<"), xml.dom.minidom.__name__]
    return rows.query("x > @LIMIT").assign(facts=" ".join(map(str, facts)))
"""


def test_a_module_sends_what_its_operator_uses_and_nothing_else(project):
    bundle = project({"pipeline.py": PIPELINE})
    assert run_bundle(bundle) == {"x": [5], "facts": ["6 6 3 big 2 31 inf b b &lt; xml.dom.minidom"]}
    assert list(bundle.files) == ["pipeline.py"]
    for word in ("UNUSED", "unused", "double", "celeriac"):
        assert word not in bundle.files["pipeline.py"]


def test_an_error_on_the_worker_has_the_line_of_the_users_file(project):
    bundle = project({"pipeline.py": PIPELINE.replace("floor(pi)", "1 / 0")})
    line = PIPELINE.splitlines().index("def step(rows: pd.DataFrame) -> pd.DataFrame:") + 2
    with pytest.raises(OperatorError, match=rf"^pipeline.py, line {line} .*ZeroDivisionError"):
        run_bundle(bundle)


def test_the_users_modules_and_listed_files_travel_whole(project):
    files = {
        "shop/__init__.py": "",
        "shop/rates.txt": "10",
        "shop/.secret.txt": "hidden",
        "shop/other.py": "",
        "shop/maths.py": "from .base import ONE\ndef add(n): return n + ONE",
        "shop/base.py": "ONE = 1",
        "late.py": "TWO = 2",
        "shop/steps.py": """
            from pathlib import Path
            from celeriac import operator
            from .maths import add

            @operator(files=["*.txt"])
            def step(rows):
                import late
                return rows.assign(x=add(rows.x) * late.TWO * int(Path(__file__).with_name("rates.txt").read_text()))
        """,
    }
    bundle = project(files, "shop.steps")
    assert set(bundle.files) == files.keys() - {"shop/other.py", "shop/.secret.txt"}
    assert run_bundle(bundle) == {"x": [40, 120]}


def test_an_operator_from_a_factory_keeps_its_closure_and_its_strings(project):
    source = '''
        from celeriac import operator

        def make(factor, offset):
            import pandas as pd

            @operator
            def scale(rows, offset=offset):
                note: pd.Series = """a
            b"""
                return rows.assign(x=rows.x * factor + offset, note=note)
            return scale

        step = make(10, 1)
    '''
    assert run_bundle(project({"pipeline.py": source})) == {"x": [11, 51], "note": ["a\n    b"] * 2}


def test_a_notebook_sends_the_current_state_of_its_cells(notebook):
    cells = [
        HEAD,
        "def shift(n): return n + 100",
        "@operator\nclass step(:",
        "class Base:\n    def fit(self, frame): self.top = frame.x.max()",
        "STEP = 1\ndef shift(n): return n + STEP",
        "@operator\nclass step(Base):\n    def transform(self, frame): return shift(frame / self.top)",
        "STEP = int(pd.Series([1, 1]).sum())",
    ]
    bundle = notebook(*cells)
    assert run_bundle(bundle) == {"x": [2.2, 3.0]}
    assert notebook(*cells).id == bundle.id


def test_an_error_in_a_notebook_names_the_cell(notebook):
    bundle = notebook(
        HEAD, "x = 1\ndef helper(rows):\n    return rows['y']", "@operator\ndef step(r): return helper(r)"
    )
    with pytest.raises(OperatorError) as caught:
        run_bundle(bundle)
    assert bundle.relocate(caught.value.message) == "Cell In[2], line 3 (`return rows['y']`): KeyError: 'y'"
    assert 'File "Cell In[3]", line 2, in step' in bundle.relocate(caught.value.user_traceback)


@pytest.mark.parametrize(
    ("cell", "message"),
    [
        ("thing = pd.DataFrame()", "holds a DataFrame; make it an input of the operator"),
        ("import threading; thing = {'a': [threading.Lock()]}", "holds a lock, which cannot travel"),
        ("thing = []; thing.append(thing)", "contains itself"),
        ("thing = 'x' * 2_000_000", "is too large"),
        ("thing = {}.get", "holds get, which cannot be imported"),
        ("pass", "is not defined"),
    ],
)
def test_what_cannot_travel_is_named_with_its_line(notebook, cell, message):
    with pytest.raises(DagError) as caught:
        notebook(HEAD, cell, "@operator\ndef step(rows):\n    return thing")
    assert str(caught.value).startswith(f"Cell In[3], line 3: step uses thing, which {message}")


def test_code_that_would_behave_differently_on_the_worker_is_refused(notebook, project):
    with pytest.raises(DagError, match="N changed after f took it as a default"):
        notebook(HEAD, "N = 1\ndef f(n=N): return n", "N = 2", "@operator\ndef step(rows): return f()")
    with pytest.raises(DagError, match="the source of step is not available"):
        notebook("exec('@operator\\ndef step(rows): return rows')")
    source = HEAD + "@operator\ndef step(rows): return rows\n"
    with pytest.raises(DagError, match="changed after step was defined"):
        project({"pipeline.py": source}, edit="\n" + source)


# From Python 3.14 on, hints are lazy without this import. The worker's Python may be older.
LAZY = "from __future__ import annotations\n"
LAZY_HEAD = ("" if sys.version_info >= (3, 14) else LAZY) + "from celeriac import operator\n"
LAZY_HINTS = {
    "not imported": "@operator\ndef step(rows: pd.DataFrame) -> pd.DataFrame: return rows",
    "in a named tuple": """
        from typing import NamedTuple
        class Parts(NamedTuple):
            table: pd.DataFrame
        @operator
        def step(rows) -> Parts: return Parts(rows)
    """,
    "the class itself": """
        @operator
        class step:
            def fit(self, rows) -> step: return self
            def transform(self, rows): return rows
    """,
    "defined later": "@operator\ndef step(rows, n: Count = 1): return rows\nCount = int",
}


@pytest.mark.parametrize("case", LAZY_HINTS)
def test_lazy_hints_stay_lazy_on_the_worker(project, case):
    bundle = project({"pipeline.py": LAZY_HEAD + textwrap.dedent(LAZY_HINTS[case])})
    assert bundle.files[bundle.entry].startswith(LAZY.strip())
    assert run_bundle(bundle) == {"x": [1, 5]}


def test_an_import_that_only_the_hint_of_a_method_uses_travels(project):
    code = "@operator\nclass step:\n def fit(self, rows: pd.DataFrame): pass\n def transform(self, rows): return rows"
    bundle = project({"pipeline.py": HEAD + code})
    assert bundle.files[bundle.entry].startswith("import pandas as pd")
    assert run_bundle(bundle) == {"x": [1, 5]}


@pytest.mark.parametrize("path", ["Path(__file__).with_name('RATES.CSV'.lower())", "'RATES.CSV'.lower()"])
def test_a_data_file_that_was_not_sent_is_named_with_the_option_that_sends_it(project, path):
    files = {
        "rates.csv": "2",
        "rates.py": f"from pathlib import Path\ndef load(): return open({path})",
        "pipeline.py": HEAD + "import rates\n@operator\ndef step(rows): return rates.load()",
    }
    with pytest.raises(OperatorError, match=r"^rates.py, line 2 .*: 'rates.csv'; .*files=\["):
        run_bundle(project(files))


@pytest.mark.parametrize(
    ("start", "add", "read", "expected"),
    [
        ("[]", "SEEN.append(f)", "[f() for f in SEEN]", "[1, 2]"),
        ("{'all': []}", "SEEN['all'].append(f)", "[f() for f in SEEN['all']]", "[1, 2]"),
        ("dict()", "assert f.__name__ not in SEEN; SEEN[f.__name__] = f", "two(), *SEEN", "(2, 'one', 'two')"),
        ("[]", "SEEN.append(f.__name__)", "two(), SEEN", "(2, ['one', 'two'])"),
        ("0", "global SEEN; SEEN += 1", "two(), SEEN", "(2, 2)"),
    ],
)
def test_a_variable_that_a_decorator_fills_arrives_as_it_is(project, notebook, capsys, start, add, read, expected):
    cells = [
        HEAD,
        f"SEEN = {start}\ndef note(f):\n    {add}\n    return f",
        "@note\ndef one(): return 1\n@note\ndef two(): return 2",
        f"@operator\ndef step(rows): return rows.assign(x=str(({read})))",
    ]
    for bundle in project({"pipeline.py": "\n".join(cells)}), notebook(*cells):
        assert run_bundle(bundle) == {"x": [expected] * 2}
    assert capsys.readouterr().err == ""


def test_a_registered_function_that_its_decorator_does_not_return_is_refused(notebook):
    with pytest.raises(DagError, match=r"In\[2\], line 1: SEEN holds one, .*return the function"):
        notebook(HEAD, "SEEN = []\n@SEEN.append\ndef one(): ...", "@operator\ndef step(rows): return SEEN")
