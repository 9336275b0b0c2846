"""K-means clustering."""

from __future__ import annotations

from typing import Any

import numpy as np
import pyarrow as pa
import sklearn
from sklearn.cluster import KMeans, MiniBatchKMeans

from ..artifacts.partial_reads import read_features
from ..context import Context
from ..errors import InvalidInput
from ..evaluation.cluster_metrics import charts, count_charts, measure, silhouette
from ..learning.kmeans_iterations import iterations_heard
from ..learning.training import TrainingSet, counts_to_try, model_facts, require_squares
from ..learning.watched_fit import WatchedFit, watched_fit
from ..sklearn_compat import map_kmeans, parse_version
from ..tabular.columns import numeric_names, with_column
from ..tabular.features import plain_feature

OWN = ("x_cols", "n_clusters", "k_max", "mini_batch", "batch_size", "silhouette_sample")
CLUSTER_COLUMN = "cluster"


class Progress:
    """Iterations done, of those there can be at most: every start may take `max_iter` and most take far fewer."""

    def __init__(self, ctx: Context, counts: list[int], starts: int, max_iter: int) -> None:
        self.iterations = 0  # of all starts
        self._ctx = ctx
        self._starts, self._max_iter = starts, max_iter
        self._total = len(counts) * starts * max_iter
        self._done = 0
        self._label = ""

    def start(self, count: int, start: int) -> None:
        self._label = f"{count} clusters, start {start + 1} of {self._starts}"
        self._ctx.progress(self._done * self._max_iter, self._total, self._label)

    def heard(self, iteration: int, last: int | None, inertia: str) -> None:
        """An iteration of the present start. Mini batches have steps: then `last` is their greatest number."""
        share = min(iteration / (last or self._max_iter), 1)
        at = self._done * self._max_iter + int(share * self._max_iter)
        unit = "step" if last else "iteration"
        self._ctx.progress(at, self._total, f"{self._label}, {unit} {iteration}, inertia {inertia}")

    def end(self, iterations: int) -> None:
        self._done += 1
        self.iterations += iterations
        self._ctx.progress(self._done * self._max_iter, self._total, f"{self._label}: {iterations} iterations")


def run(ctx: Context) -> None:
    source = ctx.table(0)
    names = ctx.params["x_cols"] or numeric_names(source.schema.empty_table())
    if not names:
        raise InvalidInput("the table has no numeric columns to cluster by")
    uri, clusters = train(ctx, names)
    # The table is read only when the matrix has been freed.
    out = with_column(source.read(), CLUSTER_COLUMN, pa.array(clusters))
    ctx.write_table(1, out, facts={"cluster_column": CLUSTER_COLUMN, "clustered_by": names, "model": uri})


def train(ctx: Context, names: list[str]) -> tuple[str, np.ndarray]:
    """Writes the model and the report; returns the URI of the model and the cluster of each row."""
    features, x = read_features(ctx.table(0), names, plain_feature)
    rows = TrainingSet(features, x, np.empty(0), None)
    require_squares(rows)
    given = {name: value for name, value in ctx.params.items() if name not in OWN}
    mapping = map_kmeans(given, parse_version(sklearn.__version__))
    ctx.compat(mapping.records)
    counts = cluster_counts(ctx, x, names)
    progress = Progress(ctx, counts, mapping.kwargs["n_init"], mapping.kwargs["max_iter"])
    with watched_fit() as watch:
        tried = search(ctx, x, mapping.kwargs, counts, progress)
    model = tried[0][0] if len(tried) == 1 else max(tried, key=lambda t: -2.0 if t[1] is None else t[1])[0]
    clusters = model.labels_.astype(np.int64)
    sample, seed = ctx.params["silhouette_sample"], mapping.kwargs["random_state"]
    centres = model.cluster_centers_
    metrics = measure(x, clusters, centres=centres, sample=sample, seed=seed) | {"inertia": float(model.inertia_)}
    metrics |= fit_metrics(model, watch, progress)
    data = rows._replace(y=clusters)
    sizes = np.bincount(clusters, minlength=model.n_clusters)
    facts = model_facts(
        ctx,
        data,
        task="clustering",
        target=None,
        positive=None,
        classes=None,
        compat=mapping.records,
        metrics=metrics,
        summary={"centres": centres.tolist(), "sizes": sizes.tolist()},
    )
    uri = ctx.write_model(0, model, facts)
    by_count = count_charts([(each.n_clusters, each.inertia_, value) for each, value in tried])
    ctx.write_report(2, metrics, [*charts(x, clusters, names), *by_count], model=uri)
    return uri, clusters


def cluster_counts(ctx: Context, x: np.ndarray, names: list[str]) -> list[int]:
    """The numbers of clusters to try. Raises when there are too few distinct rows, or given centres do not fit."""
    least, init, counts = ctx.params["n_clusters"], ctx.params["init"], counts_to_try(ctx)
    if isinstance(init, list):
        if len(init) != least:
            raise ctx.invalid("init", f"has {len(init)} centres for {least} clusters")
        if any(len(centre) != len(names) for centre in init):
            raise ctx.invalid("init", f"every centre must have {len(names)} numbers, one per feature")
    if len(x) < counts[-1] or (len(x) <= 100_000 and len(np.unique(x, axis=0)) < counts[-1]):
        distinct = len(np.unique(x, axis=0))
        raise InvalidInput(f"{counts[-1]} clusters need at least as many distinct rows; the table has {distinct}")
    return counts


def fit_metrics(model: KMeans, watch: WatchedFit, progress: Progress) -> dict[str, float]:
    """iterations (of the start that was kept), iterations_total (of all), train_seconds, converged."""
    converged = int(model.n_iter_) < model.max_iter  # its warnings are of other things
    iterations = {"iterations": int(model.n_iter_), "iterations_total": progress.iterations}
    return iterations | watch.metrics() | {"converged": int(converged)}


def search(
    ctx: Context, x: np.ndarray, kwargs: dict[str, Any], counts: list[int], progress: Progress
) -> list[tuple[KMeans, float | None]]:
    """A fitted model per number of clusters, with its silhouette when there are several to choose from."""
    tried = []
    for count in counts:
        model = fit(ctx, x, kwargs, count, progress)
        value = None
        if len(counts) > 1:
            value = silhouette(x, model.labels_, ctx.params["silhouette_sample"], kwargs["random_state"])
            print(f"{count} clusters: inertia {model.inertia_:.6f}, silhouette {value}")
        tried.append((model, value))
    return tried


def fit(ctx: Context, x: np.ndarray, kwargs: dict[str, Any], count: int, progress: Progress) -> KMeans:
    """The best of `n_init` starts. They share one random state, so that the result is that of n_init at once."""
    random = np.random.RandomState(kwargs["random_state"])
    arguments = {**kwargs, "n_clusters": count, "n_init": 1, "random_state": random, "verbose": 1}
    if isinstance(arguments["init"], list):
        arguments["init"] = np.asarray(arguments["init"], dtype=np.float64)
    make = KMeans
    if ctx.params["mini_batch"]:
        arguments.pop("algorithm")
        arguments["batch_size"] = ctx.params["batch_size"]
        make = MiniBatchKMeans
    best: KMeans | None = None
    for start in range(kwargs["n_init"]):
        progress.start(count, start)
        with iterations_heard(progress.heard, shown=kwargs["verbose"] > 0):
            model = make(**arguments).fit(x)
        if best is None or model.inertia_ < best.inertia_:
            best = model
        progress.end(int(model.n_iter_))
    # The stored model holds the seed, not the state of the generator, and prints nothing.
    return best.set_params(random_state=kwargs["random_state"], verbose=kwargs["verbose"])
