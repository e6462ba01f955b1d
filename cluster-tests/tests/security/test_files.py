"""Keys, certificates and configuration files in the forms that other tools produce."""

import base64
import datetime
import os
import re
import shlex
import ssl
import subprocess

import pytest

from squorum_tests.nodes import keys
from squorum_tests.nodes.commands import run_as_user
from squorum_tests.sqs import access_keys, client
from squorum_tests.sqs.access_keys import ROOT
from squorum_tests.sqs.encryption import offering_tls
from squorum_tests.waiting import wait_for

DEADLINE_SECONDS = 60
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
PAIR = 'tls-certificate = "cert.pem"\ntls-key = "key.pem"\n'
SAVED_AS = {
    "bom-crlf": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "utf-16": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
    "cr": lambda text: text.replace("\n", "\r").encode(),
    "latin-1-comment": lambda text: f"# clé\n{text}".encode("latin-1"),
    "indented-without-final-newline": lambda text: re.sub("(?m)^", "  ", text.strip()).encode(),
}


@pytest.fixture
def openssl(tmp_path):
    def run(line: str) -> None:
        command = ["openssl", *shlex.split(line)]
        subprocess.run(command, cwd=tmp_path, check=True, capture_output=True, timeout=60)

    run(f"req -x509 {NEW_KEY} -keyout key.pem -out cert.pem -subj /CN=localhost")
    return run


def check(directory, settings: str) -> subprocess.CompletedProcess:
    (directory / "squorum.toml").write_text(settings)
    return run_as_user(directory, "config", "check", "squorum.toml")


def start_with(make_node, certificate, key):
    node = make_node()
    node.environment |= offering_tls(certificate, key)
    node.start()
    return node


def health(node, ca, host="localhost") -> str:
    admin = f"https://{host}:{node.admin_port}"
    return run_as_user(node.directory, "health", "--admin", admin, "--ca", ca).stdout.strip()


@pytest.mark.parametrize("form", SAVED_AS)
def test_every_file_may_be_saved_by_another_editor(make_node, tmp_path, form):
    tls = keys.make_certificates(tmp_path / "tls", "node1")
    settings = {
        "tls-certificate": tls / "node.pem",
        "tls-key": tls / "node-key.pem",
        "master-key-file": keys.write_master_keys(tmp_path / "master-keys", "one"),
        "root-credentials-file": access_keys.write(tmp_path / "root", ROOT),
        "cluster-secret-file": make_node().use_cluster_secret(),
    }
    config = tmp_path / "squorum.toml"
    lines = [f'{key} = "{path}"\n' for key, path in settings.items()]
    config.write_text("".join(lines) + f'cluster-tls-directory = "{tls}"\nshards = 1\n')
    authority = [tls.parent / "ca.pem", tls.parent / "ca-key.pem"]
    for file in [config, tls / "ca.pem", *authority, *settings.values()]:
        file.write_bytes(SAVED_AS[form](file.read_text()))

    node = make_node(arguments=("--config", str(config), "--require-tls=false"))
    node.proves_ownership = True
    node.start()
    assert health(node, tls / "ca.pem") == "ready"
    keys.wait_until_sealed(node, "one")
    assert client.of_service("sqs", node.endpoint, ROOT).list_queues()
    keys.make_certificates(tmp_path / "tls", "node2")
    added = run_as_user(tmp_path, "keys", "new", "--out", "master-keys", "--id", "two")
    assert added.returncode == 0, added.stderr
    assert re.findall(r"(\w+):", (tmp_path / "master-keys").read_text()) == ["one", "two"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can create a file that root owns")
def test_the_group_may_read_a_master_key_that_root_owns(make_node, tmp_path):
    node = make_node()
    file = keys.use_master_keys(node, "one")
    os.chown(file, 0, 10001)
    file.chmod(0o440)
    node.start()
    keys.wait_until_sealed(node, "one")

    assert run_as_user(tmp_path, "keys", "new", "--out", file, "--id", "two").returncode == 0
    assert (file.stat().st_gid, file.stat().st_mode & 0o777) == (10001, 0o440)
    for owner, mode in ((0, 0o444), (0, 0o660), (10001, 0o440)):
        os.chown(file, owner, 10001)
        file.chmod(mode)
        assert f"has mode 0{mode:o}" in check(tmp_path, f'master-key-file = "{file}"').stderr


def test_a_failed_reload_is_retried(make_node, tmp_path, openssl):
    """The files are swapped as Kubernetes does it, and become valid later without changing."""
    for name in ("old", "new"):
        (tmp_path / name).mkdir()
    for name in ("cert.pem", "key.pem"):
        (tmp_path / name).rename(tmp_path / "old" / name)
        (tmp_path / name).symlink_to(f"..data/{name}")
    (tmp_path / "..data").symlink_to("old")
    node = start_with(make_node, tmp_path / "cert.pem", tmp_path / "key.pem")
    node.expected_errors.append(
        re.compile("could not reload the TLS certificate.* not valid until")
    )

    (tmp_path / "index").touch()
    (tmp_path / "ca.cnf").write_text(
        "[ca]\ndefault_ca = own\n[own]\ndatabase = index\nnew_certs_dir = .\nserial = serial\n"
        "policy = any\nx509_extensions = names\n[any]\ncommonName = supplied\n"
        "[names]\nsubjectAltName = DNS:localhost\n"
    )
    openssl(f"req -new {NEW_KEY} -keyout new/key.pem -out new.csr -subj /CN=localhost")
    begins = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=12)
    openssl(
        "ca -batch -config ca.cnf -selfsign -create_serial -md sha256 -days 1 -in new.csr "
        f"-keyfile new/key.pem -out new/cert.pem -startdate {begins:%y%m%d%H%M%SZ}"
    )
    (tmp_path / "..new").symlink_to("new")
    (tmp_path / "..new").rename(tmp_path / "..data")

    def served() -> str:
        return ssl.get_server_certificate(("127.0.0.1", node.port), timeout=DEADLINE_SECONDS)

    wait_for(lambda: served() in (tmp_path / "new/cert.pem").read_text())
    assert node.metric("squorum_tls_certificate_failed_reads") <= 1


def test_a_certificate_from_openssl_req_is_trusted_for_its_name(make_node, tmp_path, openssl):
    node = start_with(make_node, tmp_path / "cert.pem", tmp_path / "key.pem")
    assert health(node, tmp_path / "cert.pem") == "ready"
    assert "not valid for name" in health(node, tmp_path / "cert.pem", "127.0.0.1")
    openssl(f"req -x509 {NEW_KEY} -keyout other.key -out other.pem -subj /CN=localhost")
    assert "UnknownIssuer" in health(node, tmp_path / "other.pem")

    bundle = tmp_path / "bundle.pem"
    bundle.write_text(
        "".join((tmp_path / n).read_text().strip() for n in ("other.pem", "cert.pem"))
    )
    assert health(node, bundle) == "ready"
    for options, expected in (
        ("-outform DER", "ready"),
        ("-addtrust serverAuth", "ready"),
        ("-addtrust emailProtection", "trust settings exclude TLS servers"),
        ("-addreject serverAuth", "trust settings exclude TLS servers"),
    ):
        openssl(f"x509 -in cert.pem {options} -out converted")
        assert health(node, tmp_path / "converted").endswith(expected), options


@pytest.mark.parametrize(
    ("command", "file", "cause"),
    [
        ("pkey -in key.pem -aes256 -passout pass:secret", "key.pem", "passphrase"),
        ("ec -in key.pem -aes256 -passout pass:secret", "key.pem", "passphrase"),
        ("ecparam -genkey -name prime256v1", "key.pem", "does not match"),
        ("ecparam -genkey -name secp256k1", "key.pem", "unsupported type"),
        ("pkey -in key.pem -pubout", "key.pem", "PUBLIC KEY"),
        ("req -new -key key.pem -subj /CN=a", "cert.pem", "CERTIFICATE REQUEST"),
        ("pkcs12 -export -in cert.pem -inkey key.pem -passout pass:", "cert.pem", "PKCS #12"),
        ("base64 -in cert.pem", "cert.pem", "base64 -d"),
    ],
)
def test_an_unusable_file_is_named_with_the_cause(tmp_path, openssl, command, file, cause):
    openssl(f"{command} -out converted")
    (tmp_path / "converted").rename(tmp_path / file)
    checked = check(tmp_path, PAIR)
    assert checked.returncode == 1
    assert re.search(rf"{file}.*{cause}", checked.stderr), checked.stderr


@pytest.mark.usefixtures("openssl")
def test_a_version_1_certificate_is_named(tmp_path):
    file = tmp_path / "cert.pem"
    der = ssl.PEM_cert_to_DER_cert(file.read_text())
    # Recent versions of OpenSSL create only version 3.
    version_1 = der.replace(bytes.fromhex("a003020102"), bytes.fromhex("a003020100"), 1)
    body = base64.encodebytes(version_1).decode()
    file.write_text(f"-----BEGIN CERTIFICATE-----\n{body}-----END CERTIFICATE-----\n")
    assert "cert.pem is X.509 version 1" in check(tmp_path, PAIR).stderr


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        (PAIR, "cannot read cert.pem"),
        ('cluster-tls-directory = "tls"', "cannot read tls/node.pem"),
        ('master-key-file = "keys"', "cannot read keys"),
        ('root-credentials-file = "root"', "cannot use --root-credentials-file root"),
        ('data-dir = "squorum.toml/data"', "squorum.toml is not a directory"),
        ('audit-log = "."', "is a directory"),
    ],
)
def test_config_check_reads_the_named_files(tmp_path, settings, error):
    checked = check(tmp_path, settings)
    assert (checked.returncode, checked.stdout) == (1, "")
    assert error in checked.stderr


def test_an_existing_cluster_starts_without_its_root_credentials_file(serve):
    node = serve(closed=True)
    assert node.stop() == 0
    os.remove(node.environment["SQUORUM_ROOT_CREDENTIALS_FILE"])
    node.start()
    assert client.of_service("sqs", node.endpoint, ROOT).list_queues()
    assert client.of_service("iam", node.endpoint, ROOT).get_user()
