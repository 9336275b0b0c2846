"""Queries and expressions, run by DuckDB. It is imported at the first use, so that workers start without it."""
