"""Pages, charts and exports of stored tables, which a scheduler asks a worker for (ADR 0054)."""
