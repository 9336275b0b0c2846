"""Predictions: deployments, native scorers, the scoring of tables, explanations and the serving check."""
