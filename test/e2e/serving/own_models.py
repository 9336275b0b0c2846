"""Saves a classifier of every format into a directory, and prints what its library answers for 15 flowers."""

import json
import os
import shutil
import sys
from pathlib import Path

os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import joblib
import lightgbm
import onnxruntime
import pandas as pd
import skops.io
import xgboost
from sklearn.compose import make_column_transformer
from sklearn.datasets import load_iris
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

models = Path(__file__).resolve().parents[2] / "data" / "models"
os.chdir(sys.argv[1])
iris = load_iris()
x = pd.DataFrame(iris.data, columns=["sepal_length", "sepal_width", "petal_length", "petal_width"])
table = x.assign(species=iris.target_names[iris.target])
table[::10].to_csv("flowers.csv", index=False)
answers = {}


def note(file: str, model, rows: pd.DataFrame) -> None:
    answers[file] = {
        "rows": rows.to_dict("records"),
        "labels": model.predict(rows).tolist(),
        "probabilities": model.predict_proba(rows).tolist(),
    }


mixed = table.drop(columns="petal_width")
columns = make_column_transformer((OneHotEncoder(), ["species"]), remainder=StandardScaler())
pipeline = make_pipeline(columns, LogisticRegression()).fit(mixed, (x.petal_width > 1.4).astype(int))
joblib.dump(pipeline, "model.joblib")
skops.io.dump(pipeline, "model.skops")
shutil.copy("model.skops", shutil.copytree(models / "mlflow-sklearn", "mlflow"))
for name in "model.joblib", "model.skops", "mlflow":
    note(name, pipeline, mixed[::10])

boosted = xgboost.XGBClassifier(n_estimators=3, n_jobs=1).fit(x, iris.target)
boosted.save_model("xgboost.ubj")
note("xgboost.ubj", boosted, x[::10])
light = lightgbm.LGBMClassifier(n_estimators=3, n_jobs=1, verbose=-1).fit(x, iris.target)
light.booster_.save_model("lightgbm.txt")
note("lightgbm.txt", light, x[::10])

session = onnxruntime.InferenceSession(shutil.copy(models / "iris.onnx", "."))
labels, maps = session.run(None, {"X": x[::10].to_numpy("float32")})
answers["iris.onnx"] = {
    "rows": x[::10].to_dict("records"),
    "labels": labels.tolist(),
    "probabilities": [list(row.values()) for row in maps],
}
print(json.dumps(answers))
