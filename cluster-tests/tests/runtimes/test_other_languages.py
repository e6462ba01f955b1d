"""`squorum function run` with AWS's unmodified runtimes for Node.js and Rust."""

import shutil

import pytest

from squorum_tests.programs.function import receive_count
from squorum_tests.programs.lambda_runtimes import node_js, rust


def needs(*tools: str):
    return pytest.mark.skipif(not all(map(shutil.which, tools)), reason=f"needs {', '.join(tools)}")


@pytest.mark.long("compiles the runtime")
@pytest.mark.timeout(1800)
@pytest.mark.parametrize(
    "runtime",
    [pytest.param(node_js, marks=needs("npm", "cmake", "autoreconf", "libtoolize", "g++")), rust],
)
def test_a_handler_fails_once_and_then_succeeds(run, queue, runtime):
    command, source = runtime(), queue(VisibilityTimeout=1)
    source.send("raise")
    runner = run(source, "--function-name", "resize", "--timeout", "200", command=command)
    runner.wait_until(lambda: len(runner.calls) == 2 and source.counters() == (0, 0, 0))
    assert [receive_count(record) for record in runner.records] == [1, 2]
    assert runner.calls[0]["arn"].endswith(":function:resize")
    assert 100_000 < runner.calls[0]["remaining_ms"] <= 200_000
    runner.wait_until(lambda: "the handler failed" in runner.log)
    assert b"\r" not in runner.output
    assert "restarting the runtime" not in runner.log
    assert runner.terminate() == 0
