"""Any Python object with `predict` as a model, with its code and requirements. See ADR 0049."""
