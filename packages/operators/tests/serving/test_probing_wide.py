"""Which columns of a wide table a served Python operator is found to read."""

import numpy as np
import pyarrow as pa
import pytest

from celeriac.steps.probing import probe_step


@pytest.mark.parametrize(
    ("features", "position", "kind"),
    [
        ([f"pixel_{n}" for n in range(64)], 64, float),
        ([f"pixel_{n}" for n in range(784)], 400, float),
        (["w" * n for n in range(1, 91)], 43, float),
        (["w" * n for n in range(1, 301)], 150, int),
        (["w" * n for n in range(1, 301)], 300, float),
    ],
)
def test_probing_finds_the_unread_label_of_a_wide_table(features, position, kind):
    table = pa.table(dict.fromkeys(features, np.ones(4))).add_column(position, "label", pa.array(np.ones(4, kind)))

    def step(rows):
        return pa.table({"made": np.full(rows.num_rows, len(set(features) & set(rows.column_names)))})

    assert [read["name"] for read in probe_step(step, table, step(table), "")["reads"]] == features


@pytest.mark.parametrize("text", ["", "drop(columns=['id', 'label'], errors='ignore')"])
@pytest.mark.parametrize("densities", [(0.004, 0.004), (0.0, 1.0)])
def test_probing_tells_sparse_features_from_an_unread_id_and_label(text, densities):
    drawn = np.random.default_rng(1).random((300, 3_000))
    weights = np.where(drawn < np.resize(densities, (300, 1)), drawn, 0.0)
    weights[np.arange(300), np.arange(300) * 7] = 1.0
    features = {f"word_{n}": column for n, column in enumerate(weights)}
    table = pa.table({"id": np.arange(3_000), **features, "label": np.arange(3_000) % 2})

    def step(rows):
        columns = (rows[name].to_numpy() for name in rows.column_names if name in features)
        return pa.table({"words": sum(columns, np.zeros(rows.num_rows))})

    assert [read["name"] for read in probe_step(step, table, step(table), text)["reads"]] == list(features)
