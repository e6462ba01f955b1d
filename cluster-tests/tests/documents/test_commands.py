"""Runs the commands in the README and the manual as printed. Each test uses network namespaces, so the
documented addresses and ports are always free."""

import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from squorum_tests import needs
from squorum_tests.machines import network
from squorum_tests.marks import marked
from squorum_tests.nodes.node import CLUSTER_SECRET, ERROR_LINE
from squorum_tests.programs.background import process_group
from squorum_tests.programs.documents import blocks, commands, fenced, shown, split_commands
from squorum_tests.repository import ROOT
from squorum_tests.waiting import wait_for

DIRECTORIES = sorted(path.parent.name for path in ROOT.glob("examples/*/README.md"))
# Those that are programs.
EXAMPLES = [name for name in DIRECTORIES if (ROOT / f"examples/{name}/{name}.py").exists()]
CLUSTERS = "docs/concepts/clusters.md"
# Every command on these pages must be run by a test or listed in NOT_RUN.
DOCUMENTS = (
    *("README.md", CLUSTERS, "docs/concepts/topics.md", "docs/reference/configuration.md"),
    *(f"docs/start/{path.name}" for path in ROOT.glob("docs/start/*.md")),
    *("docs/operate/nodes.md", "docs/operate/inspecting-queues.md", "docs/operate/upgrades.md"),
    *("docs/deploy/docker-compose.md", "CONTRIBUTING.md", "cluster-tests/README.md"),
    *("docs/operate/backups.md", "docs/operate/disaster-recovery.md"),
    "scripts/bench-peers/README.md",
    "docs/develop/functions.md",
    *(f"examples/{name}/README.md" for name in DIRECTORIES),
)
# Commands that no test runs, by their beginnings, and why.
NOT_RUN = {
    "python3 -m venv .venv": "made by `make test` itself, where this runs",
    ".venv/bin/pip install boto3": "made by `make test` itself, where this runs",
    "export PATH=": "tests name the binary themselves",
    "docker run --network squorum_clients": (
        "the reader completes it; tests/compose/test_one_name.py has containers on that network"
    ),
    "sudo systemctl start": "needs a running systemd; test_runbooks.py starts nodes directly",
    "sudo systemctl enable": "needs a running systemd; test_backup_pages.py checks the units",
    "sudo apt install": "needs root; tests/packages/test_packages.py installs the package",
    "make test": "it runs tests, as `make test` does this one",
    "prometheus --config.file": "tests/examples/test_monitoring.py runs Prometheus on free ports",
    "make build": "what is under test was built",
    "scripts/install-clients --all": "downloads what only `make test-clients` needs",
    "~/.cache/squorum/venv/bin/python -m pytest": "it runs tests, as `make test` does this one",
    "scripts/bench-peers/run": "a benchmark that compiles and downloads for it, and takes minutes",
}
END_OF_BLOCK = "-- end of block --"
ANY_CREDENTIALS = (
    "export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any AWS_DEFAULT_REGION=us-east-1"
)
TO_JOBS_DEAD = {"deadLetterTargetArn": "arn:aws:sqs:us-east-1:000000000000:jobs-dead"}

pytestmark = needs.NAMESPACES


class Machine:
    """A shell in a namespace of its own, with a working directory of its own."""

    def __init__(self, enter: tuple[str, ...], directory: Path, environment: dict[str, str]):
        self._command = [*enter, "bash", "-euc"]
        self.directory = directory
        self._environment = {**environment, "SQUORUM_DATA_DIR": str(directory / "data")}
        directory.mkdir()

    def run(self, *lines: str) -> str:
        done = subprocess.run(
            [*self._command, "\n".join(lines)],
            cwd=ROOT,
            env=self._environment,
            capture_output=True,
            text=True,
            timeout=240,
        )
        assert done.returncode == 0, f"{lines}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def follow(self, steps: list[tuple[str, str]]) -> list[str]:
        """Runs the steps in one shell, in the machine's directory, and returns the output of each."""
        stop_leftovers = "trap 'kill -9 $(jobs -pr) 2>/dev/null || true' EXIT"
        scripts = (f"{script}\necho '{END_OF_BLOCK}'" for script, _ in steps)
        printed = self.run(f"cd {self.directory}", "set -o pipefail", stop_leftovers, *scripts)
        return printed.split(f"{END_OF_BLOCK}\n")[:-1]

    @contextlib.contextmanager
    def running(self, line: str):
        """Ends the command by what Ctrl-C sends to everything that it started."""
        log_path = self.directory / "log"
        with process_group([*self._command, line], ROOT, self._environment, log_path) as process:
            yield
            os.killpg(process.pid, signal.SIGINT)
            process.wait(30)
        errors = [line for line in log_path.read_text().splitlines() if ERROR_LINE.search(line)]
        assert errors == []

    def wait_until_ready(self) -> None:
        wait_for(lambda: self.run("squorum health"), ignoring=AssertionError)


@pytest.fixture
def machine(tmp_path, environment):
    with network.Network(1) as machines:
        yield Machine(machines.enter(0), tmp_path / "machine", environment)


def test_every_command_is_run():
    """By a test that is marked with its beginning, unless there is a reason why not."""
    found = {command for document in DOCUMENTS for command in commands(document)}
    files = (ROOT / "cluster-tests/tests").rglob("test_*.py")
    run = [text for path in files for _, texts in marked(path, "documented") for text in texts]
    known = [*run, *NOT_RUN]
    assert [command for command in found if not command.startswith(tuple(known))] == []
    assert [text for text in known if not any(c.startswith(text) for c in found)] == []


@pytest.mark.documented("make run", "python examples/")
@pytest.mark.parametrize("name", EXAMPLES)
def test_run_and_example(machine, name):
    run, *example = commands(f"examples/{name}/README.md")
    assert run == shown("README.md", "make run")
    assert example[-1] == f"python examples/{name}/{name}.py"
    # It also builds; that was done.
    run = run.replace("make", "make -o build")
    with machine.running(run):
        machine.wait_until_ready()
        printed = machine.run(*example).splitlines()
    if name == "hello":
        assert [line.split()[0] for line in printed] == ["sent", "received", "deleted"]
    else:
        assert kind(printed[-1]) == kind(printed_last(f"examples/{name}/README.md"))


@pytest.mark.documented("make run", "export AWS_", ".venv/bin/python examples/hello/hello.py")
def test_first_message_of_the_readme(machine):
    """What it shows before the containers; test_readme.py does it on a bare machine."""
    steps = commands("README.md")
    run, *steps = steps[: steps.index("make test")]
    steps = [step for step in steps if step not in NOT_RUN]
    with machine.running(run.replace("make", "make -o build")):
        machine.wait_until_ready()
        printed = machine.run(*(step.replace(".venv/bin/", "") for step in steps))
    assert masked(printed) == masked(blocks("README.md", "text")[0])


@pytest.mark.documented(
    "squorum serve", "aws ", "queue=", "squorum queue", "message=", "read -r", "echo "
)
def test_quickstart(machine):
    _install, (serve, banner), *rest = steps_of("docs/start/quickstart.md")
    with machine.running(f"cd {machine.directory}; unset SQUORUM_DATA_DIR; {serve}"):
        machine.wait_until_ready()
        printed = machine.follow(rest)
    assert_as_shown((machine.directory / "log").read_text(), banner)
    assert_all_as_shown(printed, rest)


@pytest.mark.documented("cat > service.py", "python3 service.py", "until ", "uuid=", "aws ")
def test_calling_a_function(machine):
    steps = steps_of("docs/develop/functions.md")
    printed = machine.follow(steps)
    assert_all_as_shown(printed, steps)


def test_a_schedule_runs_as_the_documented_role(machine):
    """tests/clients/test_snippets.py runs the same page without authentication."""
    (create, created), role, *_ = steps_of("docs/develop/schedules.md")
    create = create.replace("schedule create nightly", "schedule create nightly --role scheduler")
    steps = [
        ("squorum secure > credentials; export AWS_SHARED_CREDENTIALS_FILE=credentials", ""),
        role,
        (create, created),
        ("squorum schedule create now --in 1s --queue jobs --role scheduler --input ran", ""),
        ("until squorum queue peek jobs | grep -w ran; do ((SECONDS < 60)); sleep 0.2; done", ""),
    ]
    with machine.running("squorum serve"):
        machine.wait_until_ready()
        printed = machine.follow(steps)
    assert_all_as_shown(printed, steps)


MISSPELLED_SUBSCRIPTION = (
    'aws --endpoint-url http://localhost:9324 sns subscribe --topic-arn "$topic" --protocol sqs'
    " --notification-endpoint arn:aws:sqs:us-east-1:000000000000:invioces"
)


@pytest.mark.documented("aws ", "topic=", "squorum topic show")
def test_topics_tutorial(machine):
    """Continues with the failed delivery that the concept page diagnoses."""
    steps = [
        *steps_of("docs/start/topics.md"),
        (MISSPELLED_SUBSCRIPTION, ""),
        *steps_of("docs/concepts/topics.md"),
    ]
    with machine.running("squorum serve"):
        machine.wait_until_ready()
        printed = machine.follow(steps)
    assert_all_as_shown(printed, steps)


@pytest.mark.documented(
    "mkdir squorum-demo", "cd ", "seeds=", "squorum serve", "echo ", "sleep ", "squorum status"
)
@pytest.mark.documented("aws ", "kill ", "wait", "rm -r squorum-demo")
def test_three_processes_on_one_machine(machine):
    """tests/compose/test_documented_commands.py runs the container commands at the end of the page."""
    steps = steps_of("docs/start/three-nodes.md")
    steps = steps[: steps.index(("make cluster\n", ""))]
    steps = [(polling_for_status(script, output), output) for script, output in steps]
    printed = machine.follow(steps)
    conclusions = [output.partition(":")[0] for output in printed if re.match("[A-Z]+:", output)]
    assert conclusions == ["HEALTHY", "DEGRADED", "HEALTHY"]
    assert "Still here\n" in printed
    assert list(machine.directory.iterdir()) == []


def attributes_of_jobs(machine: Machine, serve: str) -> dict[str, str]:
    """Starts a node in the machine's directory, and reads the queue as soon as the node is ready."""
    with machine.running(f"cd {machine.directory}; {serve}"):
        machine.wait_until_ready()
        printed = machine.run(
            ANY_CREDENTIALS,
            "aws --endpoint-url http://localhost:9324 sqs get-queue-attributes --attribute-names All"
            " --queue-url http://localhost:9324/queue/jobs --query Attributes --output json",
        )
    return json.loads(printed)


def test_resources_file_of_the_readme(machine):
    (serve,) = re.findall(r"`(squorum serve --resources .*?)`", (ROOT / "README.md").read_text())
    (resources,) = blocks("README.md", "toml")
    (machine.directory / "resources.toml").write_text(resources)
    attributes = attributes_of_jobs(machine, serve)
    assert json.loads(attributes["RedrivePolicy"]) == {**TO_JOBS_DEAD, "maxReceiveCount": 5}


@pytest.mark.documented("squorum serve")
def test_migration_from_emulators(machine):
    page = "docs/start/migrating.md"
    with_queues, like_localstack = (it for it in commands(page) if it.startswith("squorum serve"))
    resources = blocks(page, "toml")[0]
    send = "aws --endpoint-url http://localhost:4566 sqs send-message --message-body x --queue-url"
    urls = (
        "http://localhost:9324/queue/jobs",
        "http://localhost:4566/queue/eu-west-1/000000000000/jobs",
        "http://sqs.us-east-1.localhost.localstack.cloud:4566/000000000000/jobs",
    )
    (machine.directory / "resources.toml").write_text(resources)
    attributes = attributes_of_jobs(machine, with_queues)
    with machine.running(like_localstack):
        machine.wait_until_ready()
        sent = machine.run(ANY_CREDENTIALS, *(f"{send} {url}" for url in urls))
    # These are the values in the page's ElasticMQ configuration.
    names = ("VisibilityTimeout", "DelaySeconds", "ReceiveMessageWaitTimeSeconds")
    assert [attributes[name] for name in names] == ["60", "5", "20"]
    assert json.loads(attributes["RedrivePolicy"]) == {**TO_JOBS_DEAD, "maxReceiveCount": 3}
    assert sent.count("MessageId") == len(urls)


def serve_without_keys(directory: Path) -> str:
    """Returns the command for a seed. test_systemd_page.py covers the step that secures it."""
    secret = directory / "cluster-secret"
    secret.touch(0o600)
    secret.write_text(CLUSTER_SECRET)
    command = shown(CLUSTERS, "squorum serve").replace(" cluster-secret", f" {secret}")
    return f"{command} --allow-unauthenticated"


@pytest.mark.documented("squorum serve", "squorum bench send")
def test_three_nodes_without_containers(tmp_path, environment):
    serve = serve_without_keys(tmp_path)
    bench = f"{shown('README.md', 'squorum bench send')} --warm-up 0s --duration 500ms"
    with network.Network(3) as machines, contextlib.ExitStack() as running:
        nodes = []
        for index, address in enumerate(machines.addresses):
            node = Machine(machines.enter(index), tmp_path / f"machine{index}", environment)
            nodes.append(node)
            running.enter_context(node.running(as_on_machine(serve, machines.addresses, address)))
        for node in nodes:
            node.wait_until_ready()
        status = wait_for(lambda: nodes[0].run("squorum status"), ignoring=AssertionError)
        assert all(address in status for address in machines.addresses), status
        nodes[2].run(bench)


@pytest.mark.documented("squorum node replace")
def test_a_node_whose_disk_is_lost_is_replaced(tmp_path, environment):
    serve = serve_without_keys(tmp_path)
    replace = shown("docs/operate/nodes.md", "squorum node replace")
    with network.Network(3) as machines, contextlib.ExitStack() as running:
        addresses = machines.addresses
        commands_here = [as_on_machine(serve, addresses, address) for address in addresses]
        nodes = []
        for index in range(3):
            named = {**environment, "SQUORUM_NAME": f"node{index}"}
            nodes.append(Machine(machines.enter(index), tmp_path / f"machine{index}", named))
        for node, command in zip(nodes[:2], commands_here, strict=False):
            running.enter_context(node.running(command))
        with nodes[2].running(commands_here[2]):
            nodes[2].wait_until_ready()
            nodes[0].wait_until_ready()
        shutil.rmtree(nodes[2].directory / "data")
        running.enter_context(nodes[2].running(commands_here[2]))
        wait_for(lambda: "is waiting to join" in nodes[0].run("squorum status || test $? -eq 1"))
        said = nodes[0].run(replace)
        assert "is a member" in said
        nodes[2].wait_until_ready()


ONE_ORDER = """python - <<'END'
import boto3
sqs = boto3.client(
    "sqs", endpoint_url="http://localhost:9324", region_name="us-east-1",
    aws_access_key_id="any", aws_secret_access_key="any",
)
url = sqs.create_queue(QueueName="jobs")["QueueUrl"]
kind = {"kind": {"DataType": "String", "StringValue": "order"}}
sqs.send_message(QueueUrl=url, MessageBody="order 17 of many", MessageAttributes=kind)
sqs.send_message(QueueUrl=url, MessageBody="later", DelaySeconds=900)
END"""


@pytest.mark.documented("squorum queue")
def test_looks_at_messages(machine):
    page = commands("docs/operate/inspecting-queues.md")
    looks = [line for line in page if line.startswith("squorum queue")]
    with machine.running("squorum serve"):
        machine.wait_until_ready()
        machine.run(ONE_ORDER)
        listed, shown_alone, *looks = (machine.run(look) for look in looks)
    visible, in_flight, delayed, filtered = looks
    assert "jobs" in listed
    assert "127.0.0.1" in shown_alone
    assert "order 17 of many" in visible
    assert in_flight.startswith("No messages")
    assert [message["Body"] for message in json.loads(delayed)["messages"]] == ["later"]
    assert "order 17 of many" in filtered


def printed_last(document: str) -> str:
    """The last line of the output that a document shows."""
    return blocks(document, "text")[-1].splitlines()[-1].strip()


def steps_of(document: str) -> list[tuple[str, str]]:
    """Returns each `sh` block with the `text` block that follows it, or with "" if there is none."""
    found = fenced((ROOT / document).read_text())
    return [
        (block.text, following.text if following and following.language == "text" else "")
        for block, following in itertools.zip_longest(found, found[1:])
        if block.language == "sh"
    ]


def polling_for_status(script: str, shown_output: str) -> str:
    """Repeats `squorum status` until it reaches the documented conclusion, which can take longer than
    the page's `sleep` on a busy machine."""
    conclusion = shown_output.partition(":")[0]
    lines = [
        f"until status=$({command}); [[ $status == {conclusion}:* ]]; do"
        ' ((SECONDS < 200)) || { echo "$status"; exit 1; }; sleep 0.2; done; echo "$status"'
        if command.startswith("squorum status")
        else command
        for command in split_commands(script)
    ]
    return "\n".join(lines)


def masked(output: str) -> list[str]:
    """Returns the lines without their padding and without words that contain digits, such as IDs."""
    return [" ".join(re.sub(r"\S*\d\S*", "#", line).split()) for line in output.splitlines()]


def assert_as_shown(output: str, shown_output: str) -> None:
    """Checks that the output has every documented line. A page shortens long lines with "..."."""
    lines = masked(output)
    documented = masked("\n".join(line for line in shown_output.splitlines() if "..." not in line))
    assert [line for line in documented if line not in lines] == [], output


def assert_all_as_shown(outputs: list[str], steps: list[tuple[str, str]]) -> None:
    for output, (_, shown_output) in zip(outputs, steps, strict=True):
        assert_as_shown(output, shown_output)


def kind(line: str) -> str:
    """What two runs have in common: not the directory that they made."""
    return line.split(", see ")[0]


def as_on_machine(command: str, addresses: list[str], own: str) -> str:
    """With the addresses of this network for those that the document has."""
    network_of_document, network_here = "10.0.0.", addresses[0].removesuffix("1")
    command = command.replace(network_of_document, network_here)
    return re.sub(r"--cluster-listen \S+:", f"--cluster-listen {own}:", command)
