"""Connects a Python step's code, which `steps` loads, to the inputs and outputs of its attempt."""
