"""The results of runs and models: experiments, stored model objects and true labels."""
