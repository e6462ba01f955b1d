"""Statements that depend on whether a cluster has a replication factor must say so."""

import pytest

from squorum_tests.repository import ROOT


@pytest.mark.parametrize(
    ("page", "phrase"),
    [
        ("operate/troubleshooting.md", "If latency is normal but throughput is too low"),
        ("operate/monitoring.md", "| `GET /health/ready` |"),
        ("reference/admin-api.md", "the body `ready`"),
        ("deploy/sizing.md", "they do not add throughput"),
    ],
)
def test_the_paragraph_mentions_the_replication_factor(page, phrase):
    paragraphs = (" ".join(it.split()) for it in (ROOT / "docs" / page).read_text().split("\n\n"))
    (paragraph,) = [it for it in paragraphs if phrase in it]
    assert "replication factor" in paragraph
