"""Asks for 400 delivery times, and then reports how long the deliveries took. Roadworks have made them slower."""

import uuid

import numpy as np
import pandas as pd

from celeriac import Client

model = Client().model("delivery")
random = np.random.default_rng()

orders = pd.DataFrame({"order": [str(uuid.uuid4()) for _ in range(400)], "km": random.uniform(0, 9.6, 400)})
promised = model.predict(orders)["predict_result"]

orders["minutes"] = 8 + 5 * orders["km"] + random.integers(0, 5, 400)
model.add_labels(orders, label="minutes")
print(f"mean absolute error: {(orders['minutes'] - promised).abs().mean():.6f}")
