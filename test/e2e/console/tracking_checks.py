"""The Python side of tracking.slow.ts and scenarios/tracking.ts."""

import sys

import numpy as np
from resumable_network import make_points, train

from celeriac import Client, StepContext

check, run_id = sys.argv[1:3]
run = Client().get_run(run_id)

if check == "resumed":
    points, ctx = make_points(), StepContext()
    network = train(points, ctx=ctx).unwrap()
    assert run.curves("train") == ctx.curves
    assert run.metrics["train"].items() >= ctx.metrics.items()
    assert ctx.metrics["accuracy"] > 0.95
    served = run.model.predict(points[["x", "y"]])
    assert served["predict_result"].tolist() == network.predict(points).tolist(), served
    np.testing.assert_allclose(
        served["predict_probability_1"], network.predict_proba(points)[:, 1], rtol=1e-12
    )
else:
    curves = run.curves("draw")
    assert curves["long"] == {step: step / 2 for step in range(int(sys.argv[3]))}
    print(
        *(
            each._repr_html_() or ""
            for each in (run, curves, *run.files("draw").values())
        )
    )
