"""System calls that a signal interrupts."""

import shutil

import pytest

# Each thread's first three.
INTERRUPTED = "inject=fallocate:error=EINTR:when=1..3"


@pytest.mark.skipif(shutil.which("strace") is None, reason="strace is missing")
def test_space_for_the_log_is_asked_for_again(make_node):
    # As a daemon, strace ends with the node and not before it.
    traced = ("strace", "--daemonize", "--quiet=all", "--follow-forks", "--output=/dev/null")
    traced += ("--trace=fallocate", f"--inject={INTERRUPTED.removeprefix('inject=')}")
    node = make_node()
    node.under = traced
    node.start()
    assert node.is_ready()
