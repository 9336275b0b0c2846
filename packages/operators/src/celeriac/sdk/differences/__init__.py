"""Finds the lines that have another effect in a run than in place.

The rule for users: a worker gets definitions and finished values, and the rest of a script runs once, on their machine.
These modules read the script with the help of its live objects, and never run any of it.
"""
