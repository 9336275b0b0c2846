"""Drops the row whose `id` is 0. Tests of the console, previews and the serving check share it."""

import pyarrow.compute as pc


def run(ctx):
    ctx.write_table(0, ctx.table(0).read().filter(pc.field("id") != 0))
