"""Data in and out: data sets, files, databases and HTTP, with their permissions and write receipts."""
