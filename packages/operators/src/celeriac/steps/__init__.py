"""Python steps: the user's code, loaded for one operator or one served model.

`program` and the modules that it imports also run inside environments, with other versions of pandas and pyarrow.
"""
