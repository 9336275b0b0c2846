"""Finds the rows of one training that another has seen. Rows have no ids, so they are recognised by their values."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np
import pandas as pd

from ..artifacts.copies import list_comparable
from ..runtime.compat import zip
from .trainings import Array, Part, Rows, Training


class Side(NamedTuple):
    """The rows of one training, first the trained and then the held-out ones."""

    parts: list[Part]
    is_held_out: Array
    is_fitted: Array  # The other training's evaluated model was fitted on such a row.
    is_known: Array  # The other training has such a row on either side of its split.
    is_unchanged: Array  # It has the same label there.

    def keep_last(self, is_wanted: Array, share: float) -> Array:
        """The last of the wanted rows on each side of the split."""
        is_kept = np.zeros_like(is_wanted)
        for places in (np.flatnonzero(is_wanted & side) for side in (self.is_held_out, ~self.is_held_out)):
            is_kept[places[round((1 - share) * len(places)) :]] = True
        return is_kept

    def take(self, names: list[str], is_wanted: Array, most: int) -> list[Rows]:
        """At most `most` of the wanted rows, evenly spaced and in their order."""
        wanted = np.flatnonzero(is_wanted)
        places = wanted[np.linspace(0, len(wanted) - 1, min(most, len(wanted))).astype(int)]
        found, start = [], 0
        for part in self.parts:
            if len(own := places[(places >= start) & (places < start + len(part))] - start):
                found.append(part.take(names, own))
            start += len(part)
        return found


def match_rows(new: Training, old: Training) -> tuple[Side, Side]:
    parts = [[part for part in (each.trained, each.held_out) if part] for each in (new, old)]
    tables = [part.table for own in parts for part in own]
    shared = list_comparable(*tables) if tables else []
    # Other columns, such as a load time, may change with every export.
    inputs = [name for name in shared if name in new.inputs and name in old.inputs]
    is_held_out = [np.arange(sum(map(len, own))) >= (len(own[0]) if own else 0) for own in parts]
    keys = [_hash(own, inputs, salt) for salt, own in enumerate(parts)]
    labelled = keys
    if old.target in shared:
        # In a table with few distinct inputs, only the label tells an added row from an old one. But where labels were
        # corrected, it would single out the rows that the serving model learnt wrongly, so the file must have grown.
        labelled = [each + _hash(own, [old.target], 0) for each, own in zip(keys, parts, strict=True)]
        dropped, added = (np.count_nonzero(~_is_among(labelled[n], labelled[1 - n])) for n in (1, 0))
        keys = labelled if dropped <= added / 10 else keys
    ours, theirs = (
        Side(
            parts[n],
            is_held_out[n],
            _is_among(keys[n], keys[1 - n][~is_held_out[1 - n]]),
            _is_among(keys[n], keys[1 - n]),
            _is_among(labelled[n], labelled[1 - n]),
        )
        for n in (0, 1)
    )
    return ours, theirs


def _hash(parts: list[Part], names: list[str], salt: int) -> Array:
    """Without a shared column, no row is like one of the other side."""
    hashes = [part.hash_rows(names) if names else np.full(len(part), salt, np.uint64) for part in parts]
    return np.concatenate([np.zeros(0, np.uint64), *hashes])


def _is_among(keys: Array, others: Array) -> Array:
    """If three rows are equal and the others have two such rows, two of the three count, chosen at random."""
    order = np.random.default_rng(0).permutation(len(keys))
    shuffled, found = pd.Series(keys[order]), np.zeros(len(keys), bool)
    counts = pd.Series(others).value_counts().reindex(shuffled, fill_value=0).to_numpy()
    found[order] = shuffled.groupby(shuffled, sort=False).cumcount().to_numpy() < counts
    return found
