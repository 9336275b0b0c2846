"""Metrics, curves, files and checkpoints of a step. See docs/contributing/adr/0050-tracking-and-checkpoints.md."""
