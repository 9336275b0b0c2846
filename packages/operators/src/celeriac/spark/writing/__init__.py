"""The targets of `algo_dc_write`. Each stages the rows first, and then commits them together with a receipt."""
