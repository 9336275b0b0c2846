"""A step of the chain benchmark. It prints one line, so that every attempt has a log file."""

from celeriac.context import Context


def run(ctx: Context) -> None:
    print(f"step {ctx.operator_id}")
    ctx.pass_on(0, ctx.reference(0))
