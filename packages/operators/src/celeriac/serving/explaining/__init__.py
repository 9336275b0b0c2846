"""Explains predictions: how much each input column moved the model's output for a row."""
