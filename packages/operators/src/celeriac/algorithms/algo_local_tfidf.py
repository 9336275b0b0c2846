"""Replaces free text by one column of TF-IDF weights for each of its most frequent terms."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns, with_progress
from ..tabular.columns import is_text
from ..transforms.by_column import column_spec
from ..transforms.tfidf import OPTIONS, Tfidf, texts_of, vectorizer


def run(ctx: Context) -> None:
    ctx.metric("terms", sum(len(spec["terms"]) for spec in fit_or_apply(ctx, fit, Tfidf).state["columns"]))


def fit(ctx: Context, table: pa.Table) -> Tfidf:
    params, specs = ctx.params, []
    options = {key: params[key] for key in OPTIONS}
    # To scikit-learn a whole max_df is a number of rows, and JSON does not tell 1.0 from 1.
    limits = {"max_features": params["max_features"], "min_df": params["min_df"], "max_df": float(params["max_df"])}
    for name in with_progress(ctx, chosen_columns(ctx, table, is_text, "text")):
        try:
            fitted = vectorizer(**options, **limits).fit(texts_of(name, table.column(name)))
        except ValueError as problem:
            raise InvalidInput(
                f'column "{name}" leaves no terms; lower min_df, raise max_df, or use analyzer char', column=name
            ) from problem
        specs.append(column_spec(table, name, terms=fitted.get_feature_names_out().tolist(), idf=fitted.idf_.tolist()))
    return Tfidf({"columns": specs, "options": options, "keep_original": params["keep_original"]})
