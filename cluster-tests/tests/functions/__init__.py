"""Tests of event source mappings. As a package, they can stop their shared nodes when they end."""
