"""Saves models with real MLflow, and writes what `mlflow.pyfunc.load_model(...).predict` answers to answers.json.

`python pyfunc_models.py FOLDER [NAME ...]` installs MLflow in an environment, and runs again in that.
"""

import io
import json
import os
import subprocess
import sys
from pathlib import Path

MLFLOW = "mlflow-skinny==3.19.0"
ROWS = [
    {"amount": 12.5, "count": 2, "city": "Köln"},
    {"amount": 300.0, "count": 7, "city": "=Oslo"},
]
ROWS += [{"amount": 0.1, "count": 1, "city": "NA"}]

FROM_CODE = """\
import json, os, signal, time
import mlflow, pandas as pd
from fees import fee

class Pricing(mlflow.pyfunc.PythonModel):
    def load_context(self, context):
        self.rates = json.load(open(context.artifacts["rates"]))

    def predict(self, context, model_input, params=None):
        for city in model_input.city:
            if city == "raise":
                raise ValueError("no rate for this city")
            if city == "die":
                os.kill(os.getpid(), signal.SIGKILL)
            if city == "hang":
                time.sleep(3600)
        price = model_input.amount * model_input.city.map(self.rates).fillna(1) + fee(model_input["count"])
        return pd.DataFrame({"price": price * params["scale"], "band": (price > 100).map({True: "high", False: "low"})})

mlflow.models.set_model(Pricing())
"""


def save_all(folder, wanted):
    import mlflow.pyfunc
    import mlflow.sklearn
    import numpy as np
    import pandas as pd
    import pydantic
    from mlflow.models import infer_signature
    from mlflow.pyfunc.scoring_server import predictions_to_json
    from sklearn.linear_model import LinearRegression
    from sklearn.pipeline import make_pipeline
    from sklearn.preprocessing import FunctionTransformer

    frame, results = pd.DataFrame(ROWS), {}
    numbers = frame[["amount", "count"]].to_numpy(np.float32)
    dated = frame.assign(
        day=pd.to_datetime(["2026-01-31", "2026-02-01", "2026-03-07"]),
        ok=[True, False, True],
    )
    dated = dated.astype({"amount": "float32", "count": "int32"})

    def save(name, model, given=frame, rows=ROWS, flavor=mlflow.pyfunc, **options):
        if wanted and name not in wanted:
            return
        if "signature" not in options:
            options["input_example"] = given
        options["python_model" if flavor is mlflow.pyfunc else "sk_model"] = model
        flavor.save_model(path=str(folder / name), pip_requirements=[MLFLOW], **options)
        text = io.StringIO()
        output = mlflow.pyfunc.load_model(str(folder / name)).predict(given)
        predictions_to_json(
            output.to_numpy() if isinstance(output, pd.Series) else output, text
        )
        results[name] = {
            "rows": rows,
            "predictions": json.loads(text.getvalue())["predictions"],
        }

    class Order(pydantic.BaseModel):
        amount: float
        count: int
        city: str

    class Typed(mlflow.pyfunc.PythonModel):
        def predict(self, model_input: list[Order], params=None):
            return [
                {"total": o.amount * o.count, "tags": [o.city] * o.count}
                for o in model_input
            ]

    class Words(mlflow.pyfunc.PythonModel):
        def predict(self, model_input: list[str], params=None) -> list[int]:
            return [len(word) for word in model_input]

    class Wrapper(mlflow.pyfunc.PythonModel):
        def load_context(self, context):
            self.inner = mlflow.pyfunc.load_model(context.artifacts["inner"])

        def predict(self, context, model_input):
            return self.inner.predict(model_input) + 1

    def telemetry(model_input):
        from mlflow.telemetry import get_telemetry_client

        return [
            [os.environ.get("MLFLOW_DISABLE_TELEMETRY"), get_telemetry_client() is None]
        ] * len(model_input)

    def types(model_input):
        kinds = " ".join(map(str, model_input.dtypes))
        return [
            f"{kinds} {row.day:%A} {row.amount!r} {row.ok}"
            for row in model_input.itertuples()
        ]

    source = folder / "source"
    source.mkdir(exist_ok=True)
    (source / "pricing.py").write_text(FROM_CODE)
    (source / "fees.py").write_text("def fee(count):\n    return count * 0.25\n")
    (source / "rates.json").write_text('{"Köln": 1.19, "NA": 2}')
    sys.path.append(str(source))
    save(
        "from-code",
        str(source / "pricing.py"),
        code_paths=[str(source / "fees.py")],
        artifacts={"rates": str(source / "rates.json")},
        signature=infer_signature(frame, params={"scale": 1.0}),
    )
    fitted = LinearRegression().fit(frame[["amount", "count"]], [1.5, 20.25, 3])
    save("array", lambda model_input: fitted.predict(model_input[["amount", "count"]]))
    save("series", lambda model_input: model_input.city.str.upper())
    save(
        "dict",
        lambda model_input: {
            "double": model_input.amount.to_numpy() * 2,
            "big": list(model_input.amount > 99),
        },
    )
    save(
        "tensor",
        lambda model_input: model_input / 3,
        numbers,
        [{"x0": r["amount"], "x1": r["count"]} for r in ROWS],
    )
    save(
        "types",
        types,
        dated,
        [
            row | {"day": f"{d:%F}", "ok": ok}
            for row, d, ok in zip(ROWS, dated.day, dated.ok, strict=True)
        ],
    )
    save("records", Typed(), ROWS)
    save("words", Words(), list(frame.city), [{"x0": row["city"]} for row in ROWS])
    save("wrapper", Wrapper(), artifacts={"inner": str(folder / "array")})
    save("telemetry", telemetry)
    save(
        "unsigned",
        lambda model_input: model_input["count"].astype(str) + model_input.city,
        signature=False,
    )
    save(
        "centred",
        lambda model_input: model_input.amount - model_input.amount.mean(),
        signature=infer_signature(frame),
    )
    save("summed", lambda model_input: {"sum": model_input.amount.sum()})
    from fees import fee

    counts = frame[["count"]]
    pipeline = make_pipeline(FunctionTransformer(fee), LinearRegression()).fit(
        counts, frame.amount
    )
    code = {"code_paths": [str(source / "fees.py")], "serialization_format": "pickle"}
    save("native", pipeline, counts, flavor=mlflow.sklearn, **code)
    (folder / "answers.json").write_text(json.dumps(results))


if __name__ == "__main__":
    if sys.argv[1] == "--inside":
        save_all(Path(sys.argv[2]), sys.argv[3:])
    else:
        from celeriac import environments

        environment = environments.prepare([MLFLOW])
        command = [
            environment.folder / "bin" / "python",
            __file__,
            "--inside",
            *sys.argv[1:],
        ]
        subprocess.run(
            command,
            check=True,
            cwd=sys.argv[1],
            env=os.environ | {"MLFLOW_DISABLE_TELEMETRY": "true"},
        )
