"""Reuses the outputs of an equal earlier operator. See docs/contributing/adr/0026-cache-and-partial-runs.md."""
