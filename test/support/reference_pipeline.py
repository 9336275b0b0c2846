"""Prints what a scikit-learn pipeline makes of the Titanic's passengers: TRAIN.parquet TEST.parquet."""

import json
import sys

import pandas as pd
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import log_loss, roc_auc_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

train, test = map(pd.read_parquet, sys.argv[1:3])
numbers, texts = ["pclass", "age", "sibsp", "parch", "fare"], ["sex", "embarked", "home.dest"]
frequent = [sorted(train[name].value_counts().sort_index().nlargest(50).index) for name in texts]
pipeline = make_pipeline(
    make_column_transformer(
        (make_pipeline(SimpleImputer(strategy="median"), StandardScaler()), numbers),
        (OneHotEncoder(categories=frequent, handle_unknown="ignore", sparse_output=False), texts),
    ),
    LogisticRegression(solver="liblinear"),
).fit(train, train["survived"])
scores = pipeline.predict_proba(test)[:, 1]
measured = {"auc": roc_auc_score(test["survived"], scores), "log_loss": log_loss(test["survived"], scores)}
rows = json.loads(test[numbers + texts].to_json(orient="records"))
print(json.dumps({**measured, "rows": rows, "scores": scores.tolist()}))
