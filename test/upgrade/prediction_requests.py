"""Prints requests for the model of the first argument, as tritonclient writes them and in MLflow's formats."""

import json
import sys

import numpy as np
import pandas as pd
import tritonclient.http as triton

ROWS = [
    {"city": "Oslo", "size": 3.0},
    {"city": "oslo ", "size": np.nan},
    {"city": "[1]"},
    {"City": "Oslo", "size": 3.0},
    {"city": "Lima", "size": 6.0, "order": 1.0},
    {"city": "Lima", "size": "big"},
    {},
]


def to_tensor(name, value):
    kind, dtype = ("BYTES", object) if isinstance(value, str) else ("FP64", float)
    return triton.InferInput(name, [1, 1], kind).set_data_from_numpy(
        np.array([[value]], dtype)
    )


def write_requests(model, row):
    frame, path, as_json = (
        pd.DataFrame([row]),
        f"/api/v1/models/{model}",
        {"content-type": "application/json"},
    )
    yield f"{path}/predict", as_json, json.dumps({"rows": [row]})
    for body in (
        {
            "dataframe_split": frame.to_dict(orient="split"),
            "params": {"method": "predict_proba"},
        },
        {"inputs": {name: [[value]] for name, value in row.items()}},
        {"instances": [row]},
    ):
        yield f"{path}/invocations", as_json, json.dumps(body)
    yield f"{path}/invocations", {"content-type": "text/csv"}, frame.to_csv(index=False)
    body, length = triton.InferenceServerClient.generate_request_body(
        [to_tensor(*cell) for cell in row.items()]
    )
    headers = {"inference-header-content-length": str(length or len(body))}
    yield f"/v2/models/{model}/infer", headers, body.decode("latin1")


requests = [each for row in ROWS for each in write_requests(sys.argv[1], row)]
print(
    json.dumps(
        [
            {"path": path, "headers": headers, "body": body}
            for path, headers, body in requests
        ]
    )
)
