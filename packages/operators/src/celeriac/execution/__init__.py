"""Runs an algorithm for one attempt, or takes its outputs from the cache."""
