"""`python checks.py NAME` runs one check. MLflow's own client, in its own environment, gives the expected answers."""

import json
import os
import subprocess
import sys

import numpy as np
import pandas as pd

from celeriac import Client, Model, dag, operator, ops, script

ROWS = pd.DataFrame(
    {
        "amount": np.arange(60) * 1.5,
        "age": np.arange(60) % 7 * 1.0,
        "late": np.arange(60) // 30,
    }
)
FEATURES = ROWS[["amount", "age"]]
CLIENT = ["mlflow-skinny==3.19.0"]
client = Client()


def ask_mlflow(expression):
    setup = f"import json, mlflow, pandas; rows = pandas.DataFrame({FEATURES.to_dict('list')})"
    command = [
        os.environ["TEST_MLFLOW_PYTHON"],
        "-c",
        f"{setup}; print(json.dumps({expression}))",
    ]
    return json.loads(subprocess.check_output(command).splitlines()[-1])


def train(args, output="model", requirements=CLIENT, mlflow="tracking"):
    data = client.upload(ROWS)

    @dag
    def training():
        options = {
            "mlflow": mlflow,
            "requirements": requirements,
            "target": "late",
            "retries": 0,
        }
        ops.deploy(
            script("train.py", [data, *args], outputs={output: Model}, **options),
            name="orders",
        )

    return client.run(training).wait(progress=False, check=False)


def predict(run):
    return run.wait(progress=False).model.predict(FEATURES)


def expect_failure(run, *texts):
    message = run.operators["train"]["error"]["message"]
    assert all(text in message for text in texts), message


def logged():
    run = train(["--log", "classifier", "--register", "late"])
    served = predict(run)["predict_probability"]
    run_id = run.values("train")["mlflow_run_id"]
    own, record = ask_mlflow(
        "[mlflow.sklearn.load_model('models:/late/1').predict_proba(rows)[:, 1].tolist(), "
        f"mlflow.get_run('{run_id}').data.tags]"
    )
    np.testing.assert_allclose(served, own, rtol=1e-9)
    assert run.metrics["train"]["loss"] == 0.25
    assert record["celeriac.run_url"] == f"https://celeriac.example.org/runs/{run.id}"
    (link,) = run.links("train").values()
    assert link.endswith(f"/#/experiments/1/runs/{run_id}"), link
    log = run.logs("train")
    assert (
        "MLFLOW_TRACKING_TOKEN" in log and "canary" not in log and "USERNAME" not in log
    ), log
    registered = train([], "models:/late/1", mlflow="basic")
    np.testing.assert_allclose(
        predict(registered)["predict_probability"], own, rtol=1e-9
    )
    assert "canary" not in registered.logs("train")
    assert run.warnings == [], run.warnings


def own_class():
    served = predict(train(["--log", "fee", "classifier"], "fee"))["predict_result"]
    assert list(served) == list(ROWS["amount"] * 0.03 + ROWS["age"])


def older_client():
    run = train(["--log", "classifier"], requirements=["mlflow-skinny==2.22.5"])
    assert list(predict(run)["predict_result"]) == list(ROWS["late"])
    assert run.metrics["train"]["loss"] == 0.25


def mistakes():
    expect_failure(train([]), "logged no model")
    expect_failure(
        train(["--log", "first", "second"]),
        "first (models:/",
        "second (models:/",
        "name the output",
    )
    expect_failure(
        train([], "models:/missing@champion"),
        "could not download models:/missing@champion",
    )
    expect_failure(train([], requirements=[]), "add mlflow-skinny to requirements")
    expect_failure(train([], mlflow="expired"), "train.py, line", "401")
    expect_failure(run := train(["--log", "crash"]), "exited with code 3")
    (link,) = run.links("train").values()
    assert (
        ask_mlflow(f"mlflow.get_run('{link.rpartition('/')[2]}').info.status")
        == "FAILED"
    )


@operator(mlflow="tracking", requirements=CLIENT)
def double(rows: pd.DataFrame) -> Model:
    import mlflow

    class Twice(mlflow.pyfunc.PythonModel):
        def predict(self, context, model_input, params=None):
            return twice(model_input["amount"])

    mlflow.log_metric("seen", len(rows))
    return mlflow.pyfunc.log_model(
        name="model",
        python_model=Twice(),
        input_example=rows[["amount", "age"]],
        pip_requirements=CLIENT,
    )


@operator(mlflow="tracking", requirements=CLIENT)
def trace() -> None:
    import mlflow

    mlflow.set_experiment("traced")
    for number in range(150):
        mlflow.trace(twice)(number)


def traces():
    client.run(dag(name="tracing")(lambda: trace())).wait(progress=False)
    assert (
        ask_mlflow(
            "mlflow.set_experiment('traced') and len(mlflow.search_traces(include_spans=False))"
        )
        == 150
    )


def many_experiments():
    ask_mlflow("[mlflow.create_experiment(f'other {number}') for number in range(25)]")
    assert (
        train(["--log", "classifier"]).wait(progress=False).metrics["train"]["loss"]
        == 0.25
    )


def twice(values):
    return values * 2


@operator(requirements=CLIENT)
def later() -> None:
    assert "MLFLOW_TRACKING_URI" not in os.environ
    assert os.environ["MLFLOW_TRACKING_TOKEN"].endswith("worker")
    print(os.environ["MLFLOW_TRACKING_TOKEN"])


def function():
    data = client.upload(ROWS)

    @dag
    def doubling():
        later().after(ops.deploy(double(data), name="twice"))

    run = client.run(doubling)
    served = list(predict(run)["predict_result"])
    assert run.metrics["double"]["seen"] == 60
    assert "canary" not in run.logs("later")
    run_id = run.values("double")["mlflow_run_id"]
    assert [served, "FINISHED"] == ask_mlflow(
        f"[mlflow.pyfunc.load_model('runs:/{run_id}/model').predict(rows).tolist(), "
        f"mlflow.get_run('{run_id}').info.status]"
    )


if __name__ == "__main__":
    globals()[sys.argv[1]]()
