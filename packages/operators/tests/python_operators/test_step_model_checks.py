"""Mistakes in a model that a Python step returns: refusals, warnings and findings of the serving check."""

from __future__ import annotations

import pickle

import pytest

from celeriac.errors import InvalidParams
from celeriac.imported.objects.changed_features import find_changed_feature
from returned_models import PRELUDE, RETURN_LINE, ROWS, STEP, list_warnings, make_rows, store, train


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("rows", "DataFrame, which has no predict"),
        ("Ridge", "is a class"),
        ("Ridge()", "fit it first"),
        ("'model.pkl'", "not a folder with a file named MLmodel"),
        ("Own(recall, lock=threading.Lock())", 'cannot be stored.*attribute "lock"'),
        ("Ridge().fit(rows[['amount', 'cost']], rows.cost)", 'takes the target "cost" as a feature'),
        ("Ridge().fit(rows[NUMBERS].to_numpy(), rows.cost)", "2 columns without names"),
        ("Own(lambda f: f.iloc[:, 0] - f.iloc[:, 1])", "by position"),
        ("Ridge().fit(rows[NUMBERS].assign(ratio=1), rows.cost)", 'column "ratio", which "rows" does not have'),
        ("make_pipeline(TfidfVectorizer(), Ridge()).fit(rows.note, rows.cost)", 'one column of text.*"city", "note"'),
        (
            "make_pipeline(DictVectorizer(), Ridge()).fit(rows[['visits']].astype(str).to_dict('records'), rows.cost)",
            'fitted on "visits" as a string, but it is int64',
        ),
        ("Own(lambda f: f.amount + np.random.rand(len(f)))", "asked again"),
        ("Own(lambda f: f.amount - f.amount.mean())", "comes alone"),
        ("Own(lambda f: f.amount.sort_values())", "comes alone"),
        ("Own(lambda f: f.missing)", "predict fails.*missing"),
        ("Own(lambda f: f.amount < 50, predict_proba=lambda f: f.amount / 100)", "does not follow the order"),
        ("Own(lambda f: f.amount > 50, predict_proba=lambda f: f.amount)", "not between 0 and 1"),
        ("LEARNT.update(factor=2) or Own(recall)", "stored and loaded again.*global variables"),
    ],
)
def test_a_doubtful_object_is_refused_with_the_users_line(workspace, expression, message):
    with pytest.raises(InvalidParams, match=rf"^<code>, line {RETURN_LINE}: .*{message}") as refusal:
        train(workspace, expression, target="cost")
    assert "celeriac/imported" not in refusal.value.user_traceback


@pytest.mark.parametrize(
    ("expression", "target", "warning"),
    [
        ("Ridge().fit(rows.assign(visits=rows.visits + 1)[NUMBERS], rows.cost)", None, "feature_changed"),
        ("Ridge().fit(rows[NUMBERS] / 10, rows.cost)", "cost", "poor_fit"),
        ("Ridge().fit(rows, rows.cost)", None, "no_target"),
        ("Ridge().fit(rows[['visits', 'cost']], rows.cost)", None, "no_target"),
        ("Own(lambda texts: [len(str(text)) for text in texts])", "cost", "guessed_form"),
    ],
)
def test_a_likely_mistake_gets_a_warning(workspace, expression, target, warning):
    table = store(workspace, ROWS[["visits", "amount", "cost"]])
    assert list_warnings(train(workspace, expression, table, target=target)) == [warning]


@pytest.mark.parametrize(
    ("line", "status", "alias"),
    [
        ("rows['visits'] = np.log1p(rows['visits'])", "mismatch", None),
        ("rows['visits'] *= rows['visits']", "mismatch", None),
        ("rows['amount'] = rows.amount.fillna(0); rows['visits'] = (rows.visits / 2).astype(float)", "mismatch", None),
        ("rows['visits'] = pd.to_numeric(rows['visits']).fillna(0).astype(float)", "warning", "champion"),
    ],
)
@pytest.mark.usefixtures("check_in_process")
def test_a_version_is_held_if_its_trainer_rewrites_a_feature(workspace, line, status, alias):
    code = f"{PRELUDE}def train(rows):\n    {line}\n    return Ridge().fit(rows[NUMBERS], rows.cost)\n"
    trained = train(workspace, None, code=code, target="cost")
    params = {"alias": "champion", "sample_rows": 5}
    version = workspace.run("algo_local_model_deploy", params, trained.out()).raw["deployment"]
    assert (version["serving_check"]["status"], version["alias"]) == (status, alias)
    (finding,) = version["serving_check"]["findings"]
    assert f'line {RETURN_LINE} changes "visits"' in finding["message"]


@pytest.mark.parametrize(
    ("made", "is_changed"),
    [
        ("X = rows[NUMBERS]; X = (X - X.mean()) / X.std()", True),
        ("rows[NUMBERS] = np.sqrt(rows[NUMBERS]); X = rows[NUMBERS]", True),
        ("X = rows[NUMBERS].replace({'visits': {8: 0, 7: 1}}).sample(frac=0.8, random_state=0) * [1, 30]", True),
        ("X = rows[NUMBERS].astype('float32').sample(frac=0.8, random_state=0)", False),
        ("X = rows[NUMBERS]; doubled, summary, shuffled = X * 2, X.describe(), X[::-1].reset_index(drop=True)", False),
    ],
)
@pytest.mark.parametrize("fit", ["Ridge().fit(X, rows.cost[X.index])", "LinearSVC().fit(X, rows.y[X.index])"])
def test_a_changed_feature_is_found_from_the_rows(workspace, made, is_changed, fit):
    code = f"{PRELUDE}def train(rows):\n    {made}\n    return {fit}\n"
    trained = train(
        workspace, None, store(workspace, make_rows(1, 400)), code=code, target="cost" if "cost" in fit else "y"
    )
    assert any(doubt.get("is_rewritten") for doubt in trained.sidecar()["doubts"]) == is_changed
    assert ("feature_changed" in list_warnings(trained)) == is_changed


def test_a_refused_model_is_kept_as_a_file(workspace, tmp_path):
    with pytest.raises(InvalidParams, match=r'comes alone.*kept as "refused-model\.pkl"'):
        train(workspace, "Own(lambda f: f.amount - f.amount.mean(), learnt=7)", target="cost")
    [file] = tmp_path.rglob("*.tracking/*/file-*")
    assert pickle.loads(file.read_bytes()).learnt == 7


@pytest.mark.parametrize(
    ("params", "advice"),
    [
        ({"row_wise": True}, 'comes before "my_split"'),
        ({}, 'fit and transform, and put that after "my_split"'),
        ({"inputs": ["a", "b"]}, "It has several inputs"),
    ],
)
@pytest.mark.usefixtures("check_in_process")
def test_deploy_names_the_split_that_keeps_a_step_from_being_served(workspace, params, advice):
    code = "def run(inputs, params):\n    return inputs[0].assign(amount=inputs[0].amount * 2)"
    tables = [store(workspace, ROWS), store(workspace, ROWS[["city"]])][: 1 + ("inputs" in params)]
    doubled = workspace.run(STEP, {"code": code, **params}, *tables).out()
    split = {"code": "def run(inputs, params):\n    return inputs[0][:90], inputs[0][90:]", "outputs": ["a", "b"]}
    rows = workspace.run(STEP, split, doubled, operator_id="my_split").out()
    trained = train(workspace, "Ridge().fit(rows[NUMBERS], rows.cost)", rows)
    version = workspace.run("algo_local_model_deploy", {"sample_rows": 5}, trained.out()).raw["deployment"]
    (finding,) = version["serving_check"]["findings"]
    assert advice in finding["message"]
    assert f"up to {finding['max_difference']:.1%} differently" in finding["message"]


def test_preparation_that_the_model_lacks_gets_a_warning(workspace):
    standardized = "(rows[NUMBERS] - rows[NUMBERS].mean()) / rows[NUMBERS].std()"
    assert "poor_fit" in list_warnings(train(workspace, f"LogisticRegression().fit({standardized}, rows.y)"))
    scaled = workspace.run("algo_local_standardize", {"columns": ["amount"]}, store(workspace, ROWS)).out()
    sampled = "Model.from_object(Ridge().fit(rows[NUMBERS], rows.cost), sample=rows[NUMBERS])"
    assert list_warnings(train(workspace, sampled, scaled)) == ["transforms_not_served"]


@pytest.mark.parametrize("size", [0, 3 << 20])
def test_a_model_that_holds_a_secret_is_refused(workspace, monkeypatch, size):
    monkeypatch.setenv("SHOP_TOKEN", "k9-5f1c7a90be3d42c68e07")
    with pytest.raises(InvalidParams, match=rf"line {RETURN_LINE}: .*holds a secret"):
        train(workspace, f"Own(recall, weights=bytes({size}), key=__import__('os').environ['SHOP_TOKEN'])")


@pytest.mark.parametrize(
    ("code", "is_found"),
    [
        ("import shop.nodes\ndef run(rows): return shop.nodes.fit(rows)", True),
        ("from shop import nodes\ndef run(rows): return nodes.fit(rows)", True),
        ("from shop.nodes import fit as learn\ndef run(rows): return learn(rows)", True),
        ("from shop import nodes\ndef run(rows): return model.fit(rows)", False),
        ("from shop import nodes\ndef run(rows): return Own(nodes.fit(rows), nodes.scale)", False),
        ("from shop import nodes\nclass A:\n def predict(_, r): nodes.scale(r)\ndef run(r): A(nodes.fit(r))", False),
    ],
)
def test_a_change_in_a_helper_is_found_unless_the_model_repeats_it(code, is_found):
    files = {"shop/nodes.py": "def scale(rows): rows['x'] /= 2\ndef fit(rows): return Ridge().fit(scale(rows))"}
    change = find_changed_feature(
        {"code": code, "file": None, "function": None, "files": files}, ["x"], is_script=False
    )
    assert change["message"].startswith('shop/nodes.py, line 1 changes "x"') if is_found else change is None


@pytest.mark.usefixtures("check_in_process")
def test_the_check_does_not_pass_a_model_that_was_trained_on_files_or_fits_poorly(workspace):
    port, code = {"name": "rows", "type": "Files"}, "def run(inputs, params): inputs[0].to_csv('a'); return 'a'"
    file = workspace.run(STEP, {"code": code, "outputs": [port]}, store(workspace, ROWS)).out()
    of_file = train(workspace, "Ridge().fit((t := pd.read_csv(rows))[NUMBERS], t.cost)", file, inputs=[port])
    scaled = train(workspace, "Ridge().fit(rows[NUMBERS] / 10, rows.cost)", target="cost")
    for trained, doubt in ((of_file, "repeats no earlier operator"), (scaled, 'far from "cost"')):
        version = workspace.run("algo_local_model_deploy", {"sample_rows": 5}, trained.out()).raw["deployment"]
        assert version["serving_check"]["status"] == "warning"
        assert doubt in version["serving_check"]["findings"][0]["message"]
