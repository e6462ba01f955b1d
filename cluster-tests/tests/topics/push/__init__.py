"""Tests of push subscriptions. As a package, they can stop their shared nodes when they end."""
