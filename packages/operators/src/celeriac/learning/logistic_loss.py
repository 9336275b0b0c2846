"""Shares the row-wise work of scikit-learn's binary logistic loss among the spare cores.

Predictions, losses and gradients of single rows do not depend on each other, so blocks of rows give the same numbers.
Every sum over rows is left to scikit-learn, and the model stays the same bit for bit. Its own `n_threads` is no option:
`fit` does not pass it on, and a process that has used OpenMP hangs in its next fork.
"""

from __future__ import annotations

import contextlib
import itertools
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
from numpy.typing import NDArray
from sklearn.linear_model import _logistic

from ..runtime.compat import pairwise
from ..runtime.parallel import map_ahead

# BLAS treats the last few rows of a matrix differently, so a block has a multiple of any such number.
BLOCK_ROWS = 131_072

Array = NDArray[np.float64]


@contextlib.contextmanager
def share_logistic_loss(rows: int) -> Iterator[None]:
    """Applies to the fits of LogisticRegression on two classes and a dense float64 matrix within the block."""
    original: Any = getattr(_logistic, "LinearModelLoss", None)
    if rows < 2 * BLOCK_ROWS or not hasattr(original, "weight_intercept_raw"):
        yield
        return

    def create_loss(*arguments: Any, **options: Any) -> Any:
        loss = original(*arguments, **options)
        loss.weight_intercept_raw = _predict_by_blocks(loss.weight_intercept_raw)
        loss.base_loss.loss_gradient = _evaluate_by_blocks(loss.base_loss.loss_gradient)
        return loss

    _logistic.LinearModelLoss = create_loss
    try:
        yield
    finally:
        _logistic.LinearModelLoss = original


def _predict_by_blocks(predict: Callable[..., Any]) -> Callable[..., Any]:
    def predict_all(coef: Array, x: Array) -> tuple[Any, Any, Array]:
        raw = np.empty(len(x))
        _run_blocks(lambda rows: np.copyto(raw[rows], predict(coef, x[rows])[2]), len(x))
        weights, intercept, _ = predict(coef, x[:0])
        return weights, intercept, raw

    return predict_all


def _evaluate_by_blocks(evaluate: Callable[..., Any]) -> Callable[..., Any]:
    def evaluate_all(y_true: Array, raw_prediction: Array, sample_weight: Array | None = None, **options: Any) -> Any:
        if options.keys() - {"n_threads"}:
            return evaluate(y_true, raw_prediction, sample_weight, **options)
        loss, gradient = np.empty_like(raw_prediction), np.empty_like(raw_prediction)

        def evaluate_block(rows: slice) -> None:
            weights = None if sample_weight is None else sample_weight[rows]
            evaluate(y_true[rows], raw_prediction[rows], weights, loss[rows], gradient[rows])

        _run_blocks(evaluate_block, len(loss))
        return loss, gradient

    return evaluate_all


def _run_blocks(work: Callable[[slice], None], rows: int) -> None:
    """The last block takes the remaining rows, because BLAS has other kernels for small matrices."""
    edges = [*range(0, max(1, rows - BLOCK_ROWS + 1), BLOCK_ROWS), rows]
    for _ in map_ahead(work, itertools.starmap(slice, pairwise(edges)), depth=8):
        pass
