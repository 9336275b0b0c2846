"""The reference distributions that served scores and inputs are compared with."""
