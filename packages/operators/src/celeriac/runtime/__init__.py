"""The interpreter and its process: operating systems, limits, cores, forks and optional libraries."""

__version__ = "0.6.0"
