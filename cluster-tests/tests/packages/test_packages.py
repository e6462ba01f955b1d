"""What `make package` builds, as users install it; afterwards nothing is left but data."""

import contextlib
import functools
import gzip
import os
import re
import shlex
import signal
import socket
import ssl
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from squorum_tests.machines.overlay import ServiceEvents, install_in_overlay, why_no_overlay
from squorum_tests.nodes.node import Node, binary, free_port, without_settings
from squorum_tests.repository import ROOT
from squorum_tests.size import LONG
from squorum_tests.sqs import client

READY_SECONDS_MAX = 30.0
UNIT = ROOT / "packages/squorum.service"
SETTINGS = ROOT / "packages/squorum.toml"


# One process runs all of these tests, so that the packages are built once.
pytestmark = pytest.mark.xdist_group("packages")


@pytest.fixture(scope="session")
def packages(tmp_path_factory) -> Path:
    """Packages of the development binary, or in the long tier of the binary that is released."""
    directory = tmp_path_factory.mktemp("packages")
    packaged = binary("squorum", "SQUORUM_BINARY")
    environment = dict(os.environ)
    if LONG:
        packaged = packaged.parents[1] / "distribution/squorum"
    else:
        environment["DPKG_DEB_COMPRESSOR_TYPE"] = "none"
    environment["SQUORUM_BINARY"] = str(packaged)
    run([sys.executable, ROOT / "scripts/package", directory], env=environment)
    return directory


def test_debian_version_sorts_before_the_next_release(packages):
    (package,) = packages.glob("*.deb")
    packaged = run(["dpkg-deb", "--field", package, "Version"]).strip()
    reported = run([binary("squorum", "SQUORUM_BINARY"), "--version"]).split()[1]
    release, _, phase = reported.partition("-")
    assert packaged.startswith(release)
    run(["dpkg", "--compare-versions", packaged, "lt" if phase else "eq", release])


def run(command: list, **more) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=240, **more)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def files(directory: Path) -> set[Path]:
    """Does not enter `proc`, whose entries vanish when other processes exit."""
    top = [path for path in directory.iterdir() if path.name != "proc" and not path.is_symlink()]
    paths = [*top, *(path for entry in top for path in entry.rglob("*"))]
    found = {path.relative_to(directory) for path in paths if not path.is_symlink()}
    return {path for path in found if "__pycache__" not in path.parts}


def test_wheel(packages, tmp_path, make_node):
    run([sys.executable, "-m", "venv", tmp_path / "venv"])
    before = files(tmp_path / "venv")
    pip = [tmp_path / "venv/bin/pip", "--disable-pip-version-check"]
    run([*pip, "install", "--no-index", *packages.glob("*.whl")])
    first_message(make_node(program=tmp_path / "venv/bin/squorum"))
    assert_shell_files(tmp_path / "venv")
    run([*pip, "uninstall", "--yes", "squorum"])
    # pip does not always remove the directories that it has emptied.
    after = files(tmp_path / "venv")
    assert before <= after
    left = [path for path in after - before if path.parts[0] != "share"]
    assert left + [path for path in (tmp_path / "venv/share").rglob("*") if path.is_file()] == []


def test_tarball(packages, tmp_path, make_node):
    (archive,) = packages.glob("*.tar.gz")
    run(["tar", "--extract", "--file", archive, "--directory", tmp_path])
    (unpacked,) = tmp_path.glob("squorum-*")
    first_message(make_node(program=unpacked / "squorum"))
    assert "preact" in (unpacked / "THIRD-PARTY-LICENSES").read_text()
    assert files(unpacked / "docs/reference") == files(ROOT / "docs/reference")
    assert_shell_files(unpacked)


def test_debian_package_has_completions_and_man_pages(packages, tmp_path):
    run(["dpkg-deb", "--extract", *packages.glob("*.deb"), tmp_path])
    assert_shell_files(tmp_path / "usr", zsh="vendor-completions", compressed=True)


def assert_shell_files(prefix: Path, zsh: str = "site-functions", compressed: bool = False) -> None:
    share = prefix / "share"
    assert (share / "zsh" / zsh / "_squorum").read_text().startswith("#compdef squorum")
    assert "-l include-in-flight" in (share / "fish/vendor_completions.d/squorum.fish").read_text()
    script = 'source "$0"; COMP_WORDS=(squorum queue red); COMP_CWORD=2; _squorum squorum red queue'
    bash = share / "bash-completion/completions/squorum"
    assert run(["bash", "-c", script + '; echo "${COMPREPLY[@]}"', bash]) == "redrive\n"
    for name, text in (("squorum.1", "queue"), ("squorum-queue-redrive.1", ".SH EXAMPLES")):
        page = (share / "man/man1" / (f"{name}.gz" if compressed else name)).read_bytes()
        source = (gzip.decompress(page) if compressed else page).decode()
        assert ".SH SYNOPSIS" in source
        assert text in source


def first_message(node: Node) -> None:
    node.start()
    send_and_receive(node.endpoint)
    node.stop()


def send_and_receive(endpoint: str) -> None:
    sqs = client.sqs(endpoint)
    url = sqs.create_queue(QueueName="first")["QueueUrl"]
    sqs.send_message(QueueUrl=url, MessageBody="hello")
    (message,) = sqs.receive_message(QueueUrl=url)["Messages"]
    assert message["Body"] == "hello"


def test_settings_are_all_explained(tmp_path):
    """With the values that hold without them."""
    squorum = str(binary("squorum", "SQUORUM_BINARY"))
    shown = run([squorum, "config", "show"], env=without_settings(os.environ))
    defaults = {line.split()[0]: line.split()[1] for line in shown.splitlines()[1:]}
    # Meant for one start, so no key of a file.
    del defaults["accept-loss"]
    text = SETTINGS.read_text()
    explained = dict(re.findall(r"^(?:# )?([a-z-]+) = (.+)$", text, re.MULTILINE))
    assert explained.keys() == defaults.keys()
    examples = {"data-dir", "name", "seeds", "advertise", "public-url", "network"}
    examples |= {"proxy-protocol", "trusted-proxies", "audit-log", "root-credentials-file"}
    examples |= {"tls-certificate", "tls-key", "cluster-tls-directory", "cluster-secret-file"}
    examples |= {"master-key-file", "kms-endpoint", "kms-key", "function", "push-allow"}
    examples |= {"resources", "replication-factor", "zone", "oidc-issuers", "oidc-kubernetes"}
    examples |= {
        "allowed-hosts",
        "allowed-regions",
        "quota-overrides",
        "snapshot-mib-per-second",
        *(it for it in defaults if it.startswith("max-")),
    }
    # Their defaults depend on the machine.
    examples |= {"memtable-mib", "checkpoint-mib"}
    told = {key: value.strip('"') for key, value in explained.items() if key not in examples}
    assert told == {key: defaults[key] for key in told}
    given = tmp_path / "all.toml"
    given.write_text(re.sub(r"^# (?=[a-z-]+ = )", "", text, flags=re.MULTILINE))
    # Unlike `config check`, this does not need the keys and certificates that the examples name.
    run([squorum, "config", "show", "--config", given])


def test_unit_starts_with_a_socket_that_is_told(tmp_path):
    """As systemd does: the unit's command, and a socket for what the node says of itself."""
    (start,) = re.findall(r"^ExecStart=(.*)$", UNIT.read_text(), re.MULTILINE)
    settings = tmp_path / "squorum.toml"
    settings.write_text(f'data-dir = "{tmp_path / "data"}"\n')
    program = str(binary("squorum", "SQUORUM_BINARY"))
    command = start.replace("/usr/bin/squorum", program)
    command = command.replace("/etc/squorum/squorum.toml", str(settings))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as told:
        told.bind(str(tmp_path / "notify"))
        told.settimeout(READY_SECONDS_MAX)
        environment = {
            **without_settings(os.environ),
            "NOTIFY_SOCKET": str(tmp_path / "notify"),
            "SQUORUM_LISTEN": f"127.0.0.1:{free_port()}",
            "SQUORUM_ADMIN_LISTEN": f"127.0.0.1:{free_port()}",
        }
        with subprocess.Popen(command.split(), env=environment, stderr=subprocess.DEVNULL) as node:
            said = told.recv(4096).decode().splitlines()
            assert "READY=1" in said
            # What `systemctl reload` sends, to a node that has no audit log.
            node.send_signal(signal.SIGHUP)
            send_and_receive(f"http://{environment['SQUORUM_LISTEN']}")
            node.terminate()
            assert told.recv(4096).decode().splitlines() == ["STOPPING=1"]
            assert node.wait(READY_SECONDS_MAX) == 0


def test_reload_needs_no_program_but_the_shell():
    (reload,) = re.findall(r"^ExecReload=(.*)$", UNIT.read_text(), re.MULTILINE)
    command = shlex.split(reload.replace("$$", "$"))
    assert command[0] == "/bin/sh"
    # The signal may be ignored in this process, as under nohup.
    restore = functools.partial(signal.signal, signal.SIGHUP, signal.SIG_DFL)
    with subprocess.Popen(["sleep", "60"], preexec_fn=restore) as service:
        run(command, env={"MAINPID": str(service.pid), "PATH": "/nonexistent"})
        assert service.wait(READY_SECONDS_MAX) == -signal.SIGHUP


@pytest.mark.skipif(why_no_overlay() is not None, reason=str(why_no_overlay()))
@pytest.mark.parametrize("setting", ["data-dir", "audit-log"])
def test_a_path_outside_the_sandbox_is_explained(tmp_path, setting):
    """ProtectSystem=strict mounts it read-only."""
    protected = tmp_path / "protected"
    protected.mkdir()
    paths = {"data-dir": tmp_path / "data", setting: protected / "squorum"}
    script = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    command = ["unshare", "--mount", "sh", "-c", script, protected]
    command += [binary("squorum", "SQUORUM_BINARY"), "serve"]
    command += [f"--{name}={path}" for name, path in paths.items()]
    command += [f"--{name}=127.0.0.1:{free_port()}" for name in ("listen", "admin-listen")]
    environment = {**without_settings(os.environ), "NOTIFY_SOCKET": str(tmp_path / "notify")}
    ended = subprocess.run(command, capture_output=True, text=True, env=environment, timeout=60)
    assert ended.returncode == 1
    assert f"{setting} {protected}/squorum is not writable" in ended.stderr
    assert f"ReadWritePaths={protected}" in ended.stderr


@pytest.mark.skipif(why_no_overlay() is not None, reason=str(why_no_overlay()))
def test_the_service_through_installation_removal_and_upgrade(packages, tmp_path):
    (package,) = packages.glob("*.deb")
    # The triggers of other packages would index every man page of the system each time.
    dpkg = "dpkg --no-triggers"
    install, remove = f"{dpkg} --install /package.deb", f"{dpkg} --remove squorum"
    forget = "rm /var/lib/systemd/deb-systemd-helper-enabled/squorum.service.dsh-also"
    steps = [
        # A node that started now would become a cluster of its own.
        (install, ServiceEvents("enabled", [])),
        (f"{remove}; {install}", ServiceEvents("enabled", ["stop"])),
        # systemd creates the directory at the first start.
        (
            f"mkdir /var/lib/squorum; {remove}; {install}",
            ServiceEvents("enabled", ["stop", "start"]),
        ),
        (f"systemctl disable squorum; {install}", ServiceEvents("disabled", ["try-restart"])),
        (f"{remove}; {install}", ServiceEvents("disabled", ["stop"])),
        # Version 0.2.0 kept no record of the service, and disabled it on removal.
        (f"{remove}; {forget}; {install}", ServiceEvents("enabled", ["stop", "start"])),
    ]
    seen = install_in_overlay(package, [command for command, _ in steps], tmp_path)
    assert seen == [expected for _, expected in steps]


def test_packages_provide_ca_certificates(packages):
    (package,) = packages.glob("*.deb")
    assert "ca-certificates" in run(["dpkg-deb", "--field", package, "Depends"])
    (image,) = packages.glob("*-image-*.tar")
    with tarfile.open(image) as archive:
        (name,) = [name for name in archive.getnames() if name.endswith("layer.tar")]
        with tarfile.open(fileobj=archive.extractfile(name)) as layer:
            bundle = layer.extractfile("etc/ssl/certs/ca-certificates.crt").read().decode()
    authorities = ssl.create_default_context(cadata=bundle).get_ca_certs()
    assert "Amazon Root CA 1" in str([authority["subject"] for authority in authorities])


def test_unit_is_well_formed(tmp_path):
    """But for the program, which is not installed here."""
    unit = tmp_path / "squorum.service"
    program = str(binary("squorum", "SQUORUM_BINARY"))
    unit.write_text(UNIT.read_text().replace("/usr/bin/squorum", program))
    checked = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True)
    assert (checked.returncode, checked.stderr) == (0, "")


@contextlib.contextmanager
def bare_system(directory: Path) -> Iterator[tuple[str, ...]]:
    """A new Debian and the command that enters it."""
    run(["debootstrap", "--variant=minbase", "--include=ca-certificates", "bookworm", directory])
    run(["mount", "-t", "proc", "proc", directory / "proc"])
    try:
        yield ("chroot", str(directory))
    finally:
        run(["umount", directory / "proc"])


@pytest.mark.long("installs a Debian system")
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_debian_package_on_a_bare_system(packages, tmp_path):
    root = tmp_path / "root"
    with bare_system(root) as enter:
        before = files(root)
        (package,) = packages.glob("*.deb")
        began = time.monotonic()
        (root / "package.deb").write_bytes(package.read_bytes())
        run([*enter, "dpkg", "--install", "/package.deb"])
        (root / "package.deb").unlink()
        # What systemd does with the unit's StateDirectory.
        run([*enter, "install", "--directory", "--owner=squorum", "/var/lib/squorum"])
        port = free_port()
        serve = ["/usr/bin/squorum", "serve", "--config", "/etc/squorum/squorum.toml"]
        ports = ["--listen", f"127.0.0.1:{port}", "--admin-listen", f"127.0.0.1:{free_port()}"]
        as_user = [enter[0], "--userspec=squorum:squorum", enter[1]]
        with subprocess.Popen([*as_user, *serve, *ports], stderr=subprocess.DEVNULL) as node:
            while not accepts(port):
                assert time.monotonic() - began < READY_SECONDS_MAX
                time.sleep(0.05)
            send_and_receive(f"http://127.0.0.1:{port}")
            print(f"first message {time.monotonic() - began:.1f} s after the package")
            node.terminate()
            assert node.wait(READY_SECONDS_MAX) == 0
        run([*enter, "dpkg", "--purge", "squorum"])
        left = {
            path for path in files(root) - before if path.parts[:3] != ("var", "lib", "squorum")
        }
        # Copies that the tools for users and packages keep of their own files.
        assert {path for path in left if not path.name.endswith(("-", "-old"))} == set()


def accepts(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
