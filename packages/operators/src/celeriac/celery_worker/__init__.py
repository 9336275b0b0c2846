"""The Python side of `celeriac worker -A`. Node.js delivers a call, and Celery's own request and tracer run and settle it.

`packages/executors/src/celery` has the other side, and `frames.ts` there the protocol. It imports no library but Celery.
"""
