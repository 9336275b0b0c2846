"""Turns an `@operator` into source files, with the imports, helpers and constants that it uses.

Source, unlike a pickle, can be read in the console and runs under another version of Python.
"""
