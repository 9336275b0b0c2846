"""Converts between Arrow tables and pandas DataFrames, with notes for the types and indexes that Arrow lacks."""
