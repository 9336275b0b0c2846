"""Lets an operator take the outputs of an equal earlier one. See docs/adr/0026-cache-and-partial-runs.md."""
