"""Replaces numeric columns by their principal components."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..context import Context
from ..errors import InvalidInput
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns
from ..runtime.compat import zip
from ..tabular.columns import is_numeric, matrix
from ..transforms.by_column import column_spec
from ..transforms.pca import Pca

MOST_SHOWN = 50
# A component that explains less than this is rounding noise, which whitening would blow up.
LEAST_VARIANCE_RATIO = 1e-14


def run(ctx: Context) -> None:
    transform = fit_or_apply(ctx, fit, Pca)
    components = transform.state["components"]
    ratios = [(each["name"], each["variance_ratio"]) for each in components]
    loadings = [each["loadings"][:MOST_SHOWN] for each in components[:MOST_SHOWN]]
    rows = [list(row) for row in zip(transform.columns[:MOST_SHOWN], *loadings, strict=True)]
    charts = [
        reports.bar("variance", "Explained variance", "component", "share", ratios),
        reports.table("loadings", "Loadings", ["column", *transform.outputs[:MOST_SHOWN]], rows),
    ]
    ctx.write_report(2, {"components": len(ratios), "explained_variance": sum(r for _, r in ratios)}, charts)


def fit(ctx: Context, table: pa.Table) -> Pca:
    from sklearn.decomposition import PCA
    from sklearn.preprocessing import StandardScaler

    params, names = ctx.params, chosen_columns(ctx, table, is_numeric, "numeric")
    x = matrix(table, names, "column")
    if len(x) < 2 or not np.ptp(x, axis=0).any():
        raise InvalidInput("the columns do not vary, so they have no principal components")
    if params["n_components"] > min(x.shape):
        raise ctx.invalid("n_components", f"can be at most {min(x.shape)} for {len(x)} rows of {len(names)} columns")
    ctx.progress(0, 3, "fitting", at_once=True)
    scaler = StandardScaler(with_std=params["standardize"], copy=False)
    pca = PCA(params["n_components"], copy=False, random_state=0).fit(scaler.fit_transform(x))
    weights = pca.components_ / (scaler.scale_ if params["standardize"] else 1.0)
    if params["whiten"]:
        varying = int((pca.explained_variance_ratio_ > LEAST_VARIANCE_RATIO).sum())
        if varying < len(weights):
            raise ctx.invalid("n_components", f"can be at most {varying} with whiten: no more components vary")
        weights /= np.sqrt(pca.explained_variance_)[:, None]
    components = [
        {
            "name": f"{params['prefix']}{index + 1}",
            "weights": weights[index].tolist(),
            "loadings": pca.components_[index].tolist(),
            "variance_ratio": ratio,
        }
        for index, ratio in enumerate(pca.explained_variance_ratio_.tolist())
    ]
    specs = [column_spec(table, name, mean=mean) for name, mean in zip(names, scaler.mean_.tolist(), strict=True)]
    return Pca({"columns": specs, "components": components, "keep_original": params["keep_original"]})
