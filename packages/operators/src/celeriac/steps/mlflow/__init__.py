"""Points a step's own MLflow client at a connection's server, and reads back what it has logged."""
