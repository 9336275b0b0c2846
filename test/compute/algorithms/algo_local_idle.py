"""Skips itself, and gives what it knows of its run as the reason."""


def run(ctx):
    ctx.skip(f"nothing in {ctx.parameters['region']} on {ctx.due_at.date()}")
