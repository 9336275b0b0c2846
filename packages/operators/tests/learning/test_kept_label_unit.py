"""The positive label that a run takes from the serving version."""

from __future__ import annotations

import pytest


@pytest.mark.parametrize(
    ("labels", "kept", "positive", "named"),
    [
        (["churn"] * 47 + ["stay"] * 53, "churn", "churn", "churn"),
        (["churn"] * 43 + ["stay"] * 57, "stay", "stay", "stay"),
        ([False] * 47 + [True] * 53, "false", False, "false"),
        (["churn", "paused", "stay", "stay"] * 25, "churn", "churn", "churn"),
        # The parameters stay those of the first training, and so does the cache key.
        (["churn"] * 43 + ["stay"] * 57, "churn", "churn", None),
        (["gone"] * 47 + ["here"] * 53, "churn", "here", None),
        (list(range(100)), "0", None, None),
    ],
)
def test_the_label_is_kept_while_the_rows_have_it(workspace, labels, kept, positive, named):
    table = workspace.table({"a": list(range(100)), "y": labels})
    params = {"y_col": "y", "rare_positive": True, "pre_value": kept, "n_estimators": 2}
    model = workspace.run("algo_local_model_forest", params, table, datasets={"serving": {"positive": kept}}).sidecar()
    assert (model["positive"], model["params"]["pre_value"]) == (positive, named)
