"""What an attempt writes, each with its sidecar: tables and their views, models, transforms and reports."""
