"""Finds, compiles and checks the Python and SQL of a folder, for the command line."""
