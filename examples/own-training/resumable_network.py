"""Trains a small neural network in epochs. If its worker dies, another one continues.

Start `celeriac standalone`, then run this file.
"""

from pathlib import Path

import numpy as np
import pandas as pd

from celeriac import Client, Model, StepContext, dag, operator, ops


class Network:
    feature_names_in_ = ("x", "y")
    classes_ = (0, 1)

    def __init__(self, width: int = 16):
        draw = np.random.default_rng(0)
        self.inner = draw.normal(size=(3, width))
        self.outer = draw.normal(size=width) / width

    def forward(self, frame: pd.DataFrame) -> tuple[np.ndarray, ...]:
        inputs = np.column_stack([frame["x"], frame["y"], np.ones(len(frame))])
        hidden = np.tanh(inputs @ self.inner)
        return inputs, hidden, 1 / (1 + np.exp(-hidden @ self.outer))

    def learn(self, batch: pd.DataFrame, rate: float) -> None:
        inputs, hidden, score = self.forward(batch)
        error = (score - batch["outside"].to_numpy()) / len(batch)
        self.inner -= rate * inputs.T @ (np.outer(error, self.outer) * (1 - hidden**2))
        self.outer -= rate * hidden.T @ error

    def predict_proba(self, frame: pd.DataFrame) -> np.ndarray:
        score = self.forward(frame)[2]
        return np.column_stack([1 - score, score])

    def predict(self, frame: pd.DataFrame) -> np.ndarray:
        return np.where(self.forward(frame)[2] > 0.5, 1, 0)


@operator
def make_points(count: int = 1000) -> pd.DataFrame:
    """Makes synthetic points inside and outside of a circle."""
    x, y = np.random.default_rng(1).normal(size=(2, count))
    return pd.DataFrame({"x": x, "y": y, "outside": (x**2 + y**2 > 1.4).astype(int)})


@operator(retries=2)
def train(
    points: pd.DataFrame, ctx: StepContext, epochs: int = 30, rate: float = 0.5
) -> Model:
    network, done, state = Network(), 0, Path("state")
    if ctx.checkpoint.restore(state):
        with np.load(state / "weights.npz") as saved:
            network.inner, network.outer = saved["inner"], saved["outer"]
            done = int(saved["done"])
    state.mkdir(exist_ok=True)

    for epoch in range(done, epochs):
        # A seed for each epoch gives a resumed training the same batches.
        shuffled = points.sample(frac=1, random_state=epoch)
        for start in range(0, len(shuffled), 100):
            network.learn(shuffled.iloc[start : start + 100], rate)

        right = network.predict_proba(points)[range(len(points)), points["outside"]]
        print(f"epoch {epoch} is done")
        ctx.metric("loss", -np.log(right).mean(), step=epoch)
        ctx.metric("accuracy", (right > 0.5).mean(), step=epoch)
        np.savez(state / "weights.npz", done=epoch + 1, **vars(network))
        ctx.checkpoint.save(state)
    return Model.from_object(network)


@dag
def circle(epochs: int = 30, rate: float = 0.5) -> None:
    ops.deploy(train(make_points(), epochs=epochs, rate=rate), name="circle")


if __name__ == "__main__":
    run = Client().run(circle).wait()
    print(run.curves("train"))
    print(run.model.predict({"x": 0.2, "y": -1.9}).to_string())
