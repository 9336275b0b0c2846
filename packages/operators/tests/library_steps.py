"""Each transforming operator with drawn parameters, beside the same step in pandas or scikit-learn."""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
from sklearn import feature_selection, preprocessing
from sklearn.decomposition import PCA
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.model_selection import KFold
from sklearn.pipeline import make_pipeline
from sklearn.tree import DecisionTreeClassifier


class Step(NamedTuple):
    params: dict[str, Any]
    apply: Callable[[pd.DataFrame], pd.DataFrame]
    trained: pd.DataFrame | None = None  # The training rows, where they are not what `apply` gives.


def complete(train: pd.DataFrame) -> list[str]:
    """The numeric features that vary and have no missing values."""
    numbers = train.drop(columns="y").select_dtypes("number")
    return [name for name in numbers if numbers[name].notna().all() and numbers[name].nunique() > 1]


def some(random: Random, train: pd.DataFrame, count: int = 2) -> list[str]:
    return random.sample(complete(train), count)


def with_values(frame: pd.DataFrame, names: Any, values: np.ndarray) -> pd.DataFrame:
    return frame.assign(**dict(zip(names, np.asarray(values).T, strict=True)))


def scale(random: Random, train: pd.DataFrame, method: str | None = None) -> Step:
    scalers = {
        "min_max": preprocessing.MinMaxScaler(),
        "robust": preprocessing.RobustScaler(),
        "log": preprocessing.FunctionTransformer(lambda x: np.sign(x) * np.log1p(abs(x))),
    }
    names, method = sorted({*some(random, train), *train.filter(["paid", "bill"])}), method or random.choice([*scalers])
    scaler = scalers[method].fit(train[names])
    return Step({"columns": names, "method": method}, lambda f: with_values(f, names, scaler.transform(f[names])))


def standardize(random: Random, train: pd.DataFrame, names: list[str] | None = None) -> Step:
    names = names or some(random, train)
    scaler = preprocessing.StandardScaler().fit(train[names])
    return Step({"columns": names}, lambda f: with_values(f, names, scaler.transform(f[names])))


def cast(random: Random, train: pd.DataFrame) -> Step:
    params = {"types": {"credit": "float"}, "thousands": ","}
    return Step(params, lambda f: f.assign(credit=f.credit.str.replace("[$,]", "", regex=True).astype(float)))


def fill_missing(random: Random, train: pd.DataFrame) -> Step:
    strategy = random.choice(["mean", "median"])
    values = train.drop(columns="y").select_dtypes("number").agg(strategy)
    return Step({"columns": list(values.index), "strategy": strategy}, lambda f: f.fillna(values))


def one_hot(random: Random, train: pd.DataFrame) -> Step:
    values = sorted(train.school.value_counts().index[:2])
    encoder = preprocessing.OneHotEncoder(categories=[values], handle_unknown="ignore", sparse_output=False)
    names = encoder.fit(train[["school"]]).get_feature_names_out()
    params = {"columns": ["school"], "max_values": 2, "keep_frequent": True}
    return Step(params, lambda f: with_values(f.drop(columns="school"), names, encoder.transform(f[["school"]])))


def derive(random: Random, train: pd.DataFrame) -> Step:
    a, b = some(random, train)
    made = {"share": f'"{a}" / (1 + abs("{b}"))', b: f'CASE WHEN share > 0.123 THEN "{b}" * 1.5 ELSE "{b}" END'}

    def apply(frame: pd.DataFrame) -> pd.DataFrame:
        share = frame[a] / (1 + frame[b].abs())
        return frame.assign(share=share, **{b: np.where(share > 0.123, frame[b] * 1.5, frame[b])})

    return Step({"expressions": [{"name": name, "expression": text} for name, text in made.items()]}, apply)


def date_parts(random: Random, train: pd.DataFrame, count: int = 3, zone: str | None = None) -> Step:
    plain = ["year", "quarter", "month", "day", "day_of_week", "day_of_year", "hour", "minute", "second"]
    parts, zone = random.sample([*plain, "week", "is_weekend"], count), zone or random.choice([None, "Asia/Taipei"])

    def apply(frame: pd.DataFrame) -> pd.DataFrame:
        at = frame.opened.dt.tz_localize("UTC").dt.tz_convert(zone).dt
        known = {p: getattr(at, p) for p in plain} | {"week": at.isocalendar().week, "is_weekend": at.day_of_week >= 5}
        return frame.drop(columns="opened").assign(**{f"opened_{part}": known[part].astype(int) for part in parts})

    return Step({"parts": parts, "time_zone": zone}, apply)


def binning(random: Random, train: pd.DataFrame, method: str | None = None, column: str | None = None) -> Step:
    name = column or train.select_dtypes("number").nunique().idxmax()
    method, bins, known = method or random.choice(["quantile", "width", "tree"]), 4, train.dropna(subset=name)
    if method == "tree":
        tree = DecisionTreeClassifier(max_leaf_nodes=bins, min_samples_leaf=0.05).fit(known[[name]], known.y).tree_
        edges = sorted(tree.threshold[tree.feature == 0])
    else:
        edges = (pd.qcut if method == "quantile" else pd.cut)(known[name], bins, retbins=True)[1][1:-1]

    def bins_of(frame: pd.DataFrame) -> pd.Series:
        return pd.cut(frame[name], [-np.inf, *edges, np.inf], labels=False).fillna(-1)

    counts = pd.crosstab(bins_of(train), train.y) + 0.5
    woe = np.log(counts[1] / counts[1].sum() / (counts[0] / counts[0].sum()))
    params = {"columns": [name], "y_col": "y", "method": method, "bins": bins}
    return Step(params, lambda f: f.assign(**{name: bins_of(f).map(woe).fillna(0)}))


def target_encode(random: Random, train: pd.DataFrame, smoothing: float | None = None) -> Step:
    seed = random.randrange(100)
    folds = KFold(5, shuffle=True, random_state=seed)
    encoder = preprocessing.TargetEncoder(smooth=smoothing or "auto", cv=folds)
    trained = with_values(train, ["school"], encoder.fit_transform(train[["school"]], train.y))
    params = {"columns": ["school"], "y_col": "y", "seed": seed, "smoothing": smoothing}
    return Step(params, lambda f: with_values(f, ["school"], encoder.transform(f[["school"]])), trained)


def pca(random: Random, train: pd.DataFrame, count: float = 2, with_std: bool = True, whiten: bool = False) -> Step:
    names = some(random, train, 3)
    fitted = make_pipeline(preprocessing.StandardScaler(with_std=with_std), PCA(count, whiten=whiten)).fit(train[names])
    made = [f"pc{index + 1}" for index in range(fitted[-1].n_components_)]
    params = {"columns": names, "n_components": count, "standardize": with_std, "whiten": whiten}
    return Step(params, lambda f: with_values(f.drop(columns=names), made, fitted.transform(f[names])))


def select_features(random: Random, train: pd.DataFrame) -> Step:
    names = some(random, train, 3)
    kept = feature_selection.SelectKBest(k=2).fit(train[names], train.y).get_feature_names_out()
    return Step({"columns": names, "y_col": "y", "k": 2}, lambda f: f.drop(columns=[*set(names) - set(kept)]))


def tfidf(random: Random, train: pd.DataFrame, **options: Any) -> Step:
    longest, options = random.choice([1, 2]), {"max_features": 6} | options
    fitted = TfidfVectorizer(ngram_range=(1, longest), **options).fit(train.history)
    made = [f"history_{term}" for term in fitted.get_feature_names_out()]
    params = {"columns": ["history"], "ngram_max": longest, **options}
    return Step(params, lambda f: with_values(f.drop(columns="history"), made, fitted.transform(f.history).toarray()))
