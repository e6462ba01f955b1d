"""Markers that skip a test on a machine that lacks what it needs."""

import pytest

from squorum_tests.faults import ext4_image
from squorum_tests.machines import network


def skip_for(reason: str | None) -> pytest.MarkDecorator:
    return pytest.mark.skipif(reason is not None, reason=str(reason))


NAMESPACES = skip_for(network.why_not_available())
EXT4 = skip_for(ext4_image.why_not_available())
