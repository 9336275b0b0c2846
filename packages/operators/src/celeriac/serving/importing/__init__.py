"""Finds the signature of a model that was trained elsewhere, and checks it before it is registered."""
