"""Cross-validation and parameter search.

Trainers and preparing operators are run as what they are, operator tasks, on tables in a scratch folder. So every
trainer takes part, a user's own too, and a fold is trained exactly as the final model is.
"""
