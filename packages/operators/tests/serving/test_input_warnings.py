"""Findings of batch predict beyond those that `same-findings.itest.ts` compares with requests."""

import pandas as pd
import pytest

from celeriac.errors import InvalidInput
from returned_models import deploy, store, train

pytestmark = pytest.mark.usefixtures("check_in_process")


def score(workspace, version, text):
    params = {"deployment": version.out()["uri"], "data_id": workspace.dataset("batch", text)}
    return [each["code"] for each in workspace.run("algo_local_model_batch_predict", params).raw.get("warnings", [])]


@pytest.mark.parametrize(("zone", "usual", "other"), [(None, "", "+02:00"), ("Asia/Tokyo", "+02:00", "")])
def test_an_unexpected_offset_warns_and_fails_a_strict_version(workspace, zone, usual, other):
    rows = pd.DataFrame({"seen": pd.date_range("2025-03-01", periods=9, freq="h", tz=zone)})
    trained = train(workspace, "Own(lambda f: f.seen.dt.hour * 1.0)", store(workspace, rows))
    strict, text = deploy(workspace, trained, strict=True), "seen\n2025-05-05T10:00:00{}\n"
    assert score(workspace, strict, text.format(usual)) == []
    assert score(workspace, deploy(workspace, trained), text.format(other)) == ["time_zone"]
    with pytest.raises(InvalidInput, match=r'strict.*"seen" in 1 of 1 rows'):
        score(workspace, strict, text.format(other))


def test_a_text_model_is_watched_by_its_labels_and_takes_new_texts(workspace):
    rows = pd.DataFrame({"text": [f"where is my parcel {n}" for n in range(40)]})
    model = "Own(lambda f: f.text.str.endswith('0').map({True: 'lost', False: 'late'}))"
    version = deploy(workspace, train(workspace, model, store(workspace, rows)))
    histogram = version.sidecar()["score_histogram"]
    assert (histogram["labels"], histogram["shares"]) == (["late", "lost"], [0.9, 0.1, 0])
    assert score(workspace, version, "text\nwo ist mein Paket\n") == []


def test_a_date_that_code_replaces_by_its_weekday_is_no_category(workspace):
    rows = pd.DataFrame({"date": [f"{1 + n % 7:02}/12/2017" for n in range(70)], "y": range(70)})
    days = "pd.to_datetime(inputs[0].date, dayfirst=True).dt.day_name()"
    code = f"import pandas as pd\ndef run(inputs, params):\n    return inputs[0].assign(date={days})"
    made = workspace.run("algo_local_python", {"code": code, "row_wise": True}, store(workspace, rows))
    model = workspace.run("algo_local_model_hist_gbdt", {"y_col": "y", "n_estimators": 2}, made.out())
    assert score(workspace, deploy(workspace, model, strict=True), "date\n21/03/2018\n") == []
