"""The logs of attempts on a stock Celery worker. Celeriac's own workers write them in `packages/artifacts/src/logs`."""
