"""Checks at deployment that a served model gives the scores that it gives in the DAG."""
