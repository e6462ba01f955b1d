"""Takes the screenshots of the web console for the documentation."""
