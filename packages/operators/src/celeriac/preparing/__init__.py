"""Shared code of the operators that choose columns, split rows and fit transforms."""
