"""The Python SDK. Import its names from `celeriac`. Libraries such as pandas are imported only where they are used."""
