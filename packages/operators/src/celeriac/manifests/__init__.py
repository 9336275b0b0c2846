"""Finds algorithms, and checks parameters and ports against their manifests."""
