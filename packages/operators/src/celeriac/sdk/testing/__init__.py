"""`Dag.test`: runs the operators of a DAG one after another, in the process of the caller."""
