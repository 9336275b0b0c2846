"""Users' own files: reading folders, globs and HTTP servers, and writing files and folders."""
