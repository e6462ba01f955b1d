"""Parameters that only the long tier runs."""

import pytest


def long_variant(*values: object):
    """A variant of a test whose other variants cover the same promise in the short form."""
    return pytest.param(*values, marks=pytest.mark.long("the short form runs another variant"))
