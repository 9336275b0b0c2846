"""Measures and charts of classifiers, regressions and clusterings."""
