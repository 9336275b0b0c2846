"""Checks and writes the arguments, keywords and SQL variables that a DAG gives to its operators."""
