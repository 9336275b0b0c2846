"""Chooses the files of a project that travel with an operator, for the SDK and for the command line.

It never runs the user's code, and uses only the standard library: without Python, the command line runs it in Pyodide.
"""
