"""MLflow's `python_function` flavor: MLflow itself runs the model, in its own process and environment."""
