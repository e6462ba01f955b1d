"""Tests of resources files. As a package, they can stop their shared nodes when they end."""
