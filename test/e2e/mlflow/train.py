"""A training script that knows nothing about Celeriac."""

import argparse
import os

import mlflow
import pandas as pd
from sklearn.linear_model import LogisticRegression

parser = argparse.ArgumentParser()
parser.add_argument("data")
parser.add_argument("--log", nargs="*", default=[])
parser.add_argument("--register")
args = parser.parse_args()


class Fee(mlflow.pyfunc.PythonModel):
    def predict(self, context, model_input, params=None):
        return model_input["amount"] * 0.03 + model_input["age"]


print({name: value for name, value in os.environ.items() if name.startswith("MLFLOW_TRACKING")})
rows = pd.read_csv(args.data)
features = rows[["amount", "age"]]
saving = {"input_example": features[:3], "pip_requirements": [f"mlflow-skinny=={mlflow.__version__}"]}
mlflow.set_experiment("orders")
with mlflow.start_run() as run:
    for step, loss in enumerate([0.75, 0.5, 0.25]):
        mlflow.log_metric("loss", loss, step=step)
    with mlflow.start_run(nested=True):
        mlflow.log_metric("loss", 9)
    for name in args.log:
        if name == "crash":
            os._exit(3)
        elif name == "fee":
            mlflow.pyfunc.log_model(name, python_model=Fee(), **saving)
        else:
            model = LogisticRegression().fit(features, rows["late"])
            mlflow.sklearn.log_model(model, name, registered_model_name=args.register, **saving)
