"""Runs a script as `__main__`. Its inputs and outputs are files."""
