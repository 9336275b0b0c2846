"""The artifact store: its drivers, local copies, references and the atomic commit."""
