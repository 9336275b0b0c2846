"""Routes support tickets with a scikit-learn pipeline. Start `celeriac standalone`, then run this file."""

import random
import re

import pandas as pd
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline

from celeriac import Client, Model, dag, operator, ops

TOPICS = {
    "billing": ["invoice", "refund", "card payment", "discount", "order"],
    "delivery": ["parcel", "tracking link", "courier", "pickup", "order"],
    "account": ["login", "profile", "newsletter", "email address"],
}
COMPLAINTS = [
    "My {} is wrong",
    "Where is the {}?",
    "Please cancel the {}",
    "I have a question about the {}",
]


def normalize(text: str) -> str:
    return re.sub(r"\d+", "number", text.lower())


@operator
def make_tickets(count: int = 600, seed: int = 1) -> pd.DataFrame:
    """Makes synthetic tickets."""
    draw = random.Random(seed)
    teams = draw.choices(list(TOPICS), k=count)
    texts = [
        draw.choice(COMPLAINTS).format(draw.choice(TOPICS[team])) for team in teams
    ]
    return pd.DataFrame(
        {
            "text": [f"{text} (customer {draw.randrange(10**6)})" for text in texts],
            "team": teams,
        }
    )


@operator
def train(tickets: pd.DataFrame, c: float = 4.0) -> Model:
    words = TfidfVectorizer(preprocessor=normalize, ngram_range=(1, 2))
    pipeline = make_pipeline(words, LogisticRegression(C=c))
    model: Model = pipeline.fit(tickets["text"], tickets["team"])
    return model


@dag
def ticket_routing() -> None:
    training, held_out = ops.split(make_tickets(), test=0.25)
    model = train(training)
    report = ops.evaluate(ops.predict(held_out, model), target="team")
    ops.deploy(
        model,
        report,
        name="ticket-router",
        alias="champion",
        when=report.accuracy > 0.8,
    )


if __name__ == "__main__":
    run = Client().run(ticket_routing).wait()
    print(run.model.predict({"text": "The courier lost parcel 4711"}).to_string())
