"""Measures a new model version against the serving one. The registry decides from these findings whether it is held."""
