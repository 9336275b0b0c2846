"""Runs one operator of a preview: on a sample of rows, briefly, and without side effects."""
