"""`create`, `prune` and `restore` survive a kill of the command, or of nodes, at every step."""

import contextlib
import itertools
import json
import os
import shutil
import signal
import time
from concurrent.futures import Future
from threading import Lock

import pytest

from squorum_tests.backup import backlog
from squorum_tests.backup.repository import TIMEOUT_SECONDS, Directory
from squorum_tests.faults.admin_proxy import admin_proxy
from squorum_tests.faults.kill_at import killed_at_file_change
from squorum_tests.nodes.leaders import wait_for_meta_leader
from squorum_tests.waiting import wait_for

OLD, NEW = range(10), range(60)
STEPS_MAX = 200
LONG = pytest.mark.long("starts nodes at every step")


@pytest.fixture
def source(start_node, repository):
    """A node with the messages `NEW`, and a backup of the messages `OLD`."""
    backlog.send(node := start_node(), OLD)
    repository.create(node)
    backlog.send(node, NEW[len(OLD) :])
    return node


def expire_locks(repository):
    for lock in repository.locks():
        os.utime(lock, (time.time() - 130,) * 2)


def killed_copies(repository, tmp_path, *command, node=None):
    """Yields a copy of the repository for each file change at which the command can be killed."""
    for step in range(1, STEPS_MAX):
        copy = Directory(shutil.copytree(repository.path, tmp_path / "copy"))
        with copy.running(*command, node=node, under=killed_at_file_change(step)) as process:
            _, errors = process.communicate(timeout=TIMEOUT_SECONDS)
        if process.returncode == 0:
            assert step > 5, "the command was not killed often enough"
            return
        assert process.returncode == -signal.SIGKILL, errors
        expire_locks(copy)
        yield copy
        shutil.rmtree(copy.path)
    pytest.fail("the command never finished")


def test_create_is_killed_at_every_file_change(source, repository, tmp_path):
    (old,), old_chunks = repository.ids(), {it.name for it in repository.chunks()}
    for copy in killed_copies(repository, tmp_path, "create", node=source):
        ids = copy.verify()
        assert ids[0] == old
        # Pruning must remove the leftovers, and the next backup must be able to build on them.
        pruned = Directory(shutil.copytree(copy.path, copy.path / "pruned"))
        assert pruned.prune()["kept"] == ids
        if ids == [old]:
            assert {it.name for it in pruned.chunks()} == old_chunks
        assert copy.create(source)["backup"]["messages"] == len(NEW)
        copy.succeed("verify")


def test_prune_is_killed_at_every_file_change(source, repository, tmp_path):
    repository.create(source)
    backlog.consume(source, NEW)
    backlog.send(source, OLD)
    newest = repository.create(source)["backup"]["id"]
    pruned = Directory(shutil.copytree(repository.path, tmp_path / "pruned"))
    assert pruned.prune("--keep", "1")["deleted"] == repository.ids()[:2]
    assert pruned.verify() == [newest]
    for copy in killed_copies(repository, tmp_path, "prune", "--keep", "1"):
        assert copy.verify()[-1] == newest
        assert copy.prune("--keep", "1")["kept"] == [newest]
        assert {it.name for it in copy.chunks()} == {it.name for it in pruned.chunks()}


def run_until(repository, command, node, is_fatal, *options):
    """Kills the command after the first request for which `is_fatal` is true, before it sees the
    response. Returns that request, or `None` if the command finished."""
    fatal, processes = [], []

    def hook(step):
        if not fatal and processes and "/health/" not in step and is_fatal(step):
            fatal.append(step)
            processes[0].kill()
        return not fatal

    with (
        admin_proxy(node, hook) as url,
        repository.running(command, "--admin", url, *options, node=node) as process,
    ):
        processes.append(process)
        _, errors = process.communicate(timeout=TIMEOUT_SECONDS)
    assert fatal or process.returncode == 0, errors
    return fatal[0] if fatal else None


def at_request(number):
    counter = itertools.count(1)
    return lambda _step: next(counter) == number


def first_time():
    """Returns a function that is true when it sees a request for the first time."""
    seen = set()
    return lambda step: step not in seen and not seen.add(step)


def is_last_step(step):
    return '"finish"' in step


def test_create_is_killed_at_every_request(source, repository):
    """The snapshots that the killed commands leave behind must not block the next backup."""
    (old,) = repository.ids()
    for number in range(1, STEPS_MAX):
        if run_until(repository, "create", source, at_request(number), "--full") is None:
            break
        assert repository.verify()[0] == old
    assert 5 < number < STEPS_MAX - 1
    assert repository.succeed("verify")["backups"][0]["backup"]["messages"] == len(NEW)


def test_restore_resumes_after_a_kill_at_every_step(source, start_node, repository):
    repository.create(source)
    target, is_new, steps = start_node(), first_time(), []
    while not steps or not is_last_step(steps[-1]):
        assert len(steps) < STEPS_MAX
        steps.append(run_until(repository, "restore", target, is_new))
    assert sum("/restore/chunk" in step for step in steps) > 5
    assert "has already been restored" in repository.fail("restore", node=target)
    backlog.consume(target, NEW)


@pytest.mark.parametrize("stride", [8, pytest.param(1, marks=LONG)])
def test_another_backup_replaces_an_interrupted_restore(source, start_node, repository, stride):
    (old,) = repository.ids()
    repository.create(source)
    for number in range(2, STEPS_MAX, stride):
        step = run_until(repository, "restore", target := start_node(), at_request(number))
        if step is None or is_last_step(step):
            break
        target.kill()
        target.spawn()
        wait_for_admin_port(target)
        assert not repository.restore(target, "--id", old)["is_resumed"], step
        backlog.consume(target, OLD)
        target.kill()
    assert number > 10


def wait_for_admin_port(node):
    """A node is not ready while it is being restored."""
    wait_for(lambda: node.admin_get("/restore")[0] == 200)


def restart(cluster, indexes):
    cluster.kill(*indexes)
    for index in indexes:
        cluster.nodes[index].spawn()


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("count", "victims"),
    [(1, "all"), pytest.param(3, "all", marks=LONG), pytest.param(3, "one", marks=LONG)],
)
def test_restore_continues_when_nodes_are_killed_at_every_step(
    source, start_cluster, repository, count, victims
):
    repository.create(source)
    target, is_new, kills = start_cluster(count), first_time(), []

    def hook(step):
        if not step.startswith("POST") or not is_new(step):
            return True
        kills.append(step)
        restart(target, range(count) if victims == "all" else [len(kills) % count])
        for node in target.nodes:
            wait_for_admin_port(node)
        return False

    with admin_proxy(target.nodes[0], hook) as url:
        # A request gives up after 30 seconds, which it may spend behind other requests' kills.
        for _ in range(20):
            done = repository.run("restore", "--admin", url)
            if done.returncode == 0 or "has already been restored" in done.stderr:
                break
            assert "Run the command again" in done.stderr
    assert is_last_step(kills[-1])
    target.wait_until_well()
    backlog.consume(target.nodes[-1], NEW)


@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("count", "stride"), [(1, 5), pytest.param(3, 1, marks=LONG)], ids=["one", "three"]
)
def test_create_is_complete_or_fails_when_a_node_is_killed(
    start_cluster, repository, count, stride
):
    cluster = start_cluster(count)
    backlog.send(node := cluster.nodes[0], NEW)
    ids, failures = [repository.create(node)["backup"]["id"]], 0
    for number in range(1, STEPS_MAX, stride):
        is_due, kills = at_request(number), []

        def hook(step, is_due=is_due, kills=kills):
            if is_due(step):
                kills.append(step)
                restart(cluster, [wait_for_meta_leader(cluster)])
            return True

        with admin_proxy(node, hook) as url:
            done = repository.run("create", "--full", "--admin", url)
        if done.returncode == 0:
            backup = json.loads(done.stdout)["backup"]
            assert backup["messages"] == len(NEW)
            ids.append(backup["id"])
        else:
            assert "snapshot" in done.stderr, done.stderr
            failures += 1
        assert (repository.ids(), repository.locks()) == (ids, [])
        if not kills:
            break
        cluster.wait_until_well()
    assert failures > 0
    assert repository.verify() == ids


@pytest.mark.parametrize(
    ("command", "request_path"), [("create", "/backup/chunks"), ("restore", "/restore/chunk")]
)
def test_ctrl_c_cleans_up_and_explains(source, start_node, repository, command, request_path):
    node, started, first = source if command == "create" else start_node(), Future(), Lock()

    def hook(step):
        with first:
            if request_path in step and not notes:
                started.result(TIMEOUT_SECONDS).send_signal(signal.SIGINT)
                notes.append(started.result().stderr.readline())
        return True

    notes, ids = [], repository.ids()
    with (
        admin_proxy(node, hook) as url,
        repository.running(command, "--admin", url, node=node) as process,
    ):
        started.set_result(process)
        assert process.wait(TIMEOUT_SECONDS) == 1
        error = process.stderr.read()
    assert notes[0].startswith("Stopping.")
    assert "the command was interrupted" in error
    assert ("Run the command again" in error) == (command == "restore")
    assert ("no backup was recorded" in error) == (command == "create")
    assert (repository.locks(), repository.ids()) == ([], ids)


def test_prune_waits_for_a_running_create(source, repository):
    """The new chunks are in no manifest yet, so pruning would delete them."""
    notes = []
    with contextlib.ExitStack() as stack:

        def hook(step):
            if "/backup/chunks" in step and "group=2" in step and not notes:
                prune = stack.enter_context(repository.running("prune", "--keep", "1"))
                notes.extend((prune, prune.stderr.readline()))
            return True

        url = stack.enter_context(admin_proxy(source, hook))
        new = repository.create(source, "--admin", url)["backup"]["id"]
        prune, note = notes
        assert "locked by a running `squorum backup create`" in note
        assert json.loads(prune.communicate(timeout=TIMEOUT_SECONDS)[0])["kept"] == [new]
    assert repository.verify() == [new]


@pytest.mark.parametrize(("killed", "waiting"), [("prune", "create"), ("create", "prune")])
def test_the_lock_of_a_killed_command_expires(source, repository, killed, waiting):
    repository.create(source)
    options = ("--keep", "1") if killed == "prune" else ()
    with repository.running(killed, *options, node=source, under=killed_at_file_change(2)) as it:
        assert it.wait(TIMEOUT_SECONDS) == -signal.SIGKILL
    (lock,), ids = repository.locks(), repository.ids()
    with repository.running(waiting, node=source) as process:
        assert f"locked by a running `squorum backup {killed}`" in process.stderr.readline()
        assert repository.ids() == ids
        os.utime(lock, (time.time() - 130,) * 2)
        assert process.wait(TIMEOUT_SECONDS) == 0
    assert repository.locks() == []
    repository.verify()
