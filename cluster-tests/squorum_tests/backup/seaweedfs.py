"""SeaweedFS, an S3 server that verifies signatures. It listens on loopback only."""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from botocore.exceptions import BotoCoreError, ClientError

from squorum_tests.nodes.node import free_port
from squorum_tests.sqs import client
from squorum_tests.sqs.access_keys import AccessKey
from squorum_tests.waiting import wait_for

PROGRAM = Path.home() / ".cache/squorum/seaweedfs/bin/weed"
# The manual shows this key and this bucket.
KEY = AccessKey("backup", "example-secret")
BUCKET = "backups"
START_SECONDS_MAX = 120
LISTENING = "0A"
LOOPBACK = "0100007F"


@contextlib.contextmanager
def running(directory: Path) -> Iterator[Any]:
    """Yields an S3 client for a server that has the bucket `BUCKET`."""
    credentials = [{"accessKey": KEY.id, "secretKey": KEY.secret}]
    actions = ["Admin", "Read", "Write", "List"]
    identities = [{"name": "backup", "credentials": credentials, "actions": actions}]
    (directory / "s3.json").write_text(json.dumps({"identities": identities}))
    services = ("master", "volume", "filer", "s3")
    ports = {f"{name}.port{kind}": free_port() for name in services for kind in ("", ".grpc")}
    command = [
        *(str(PROGRAM), "server", "-dir=.", "-s3", "-s3.config=s3.json"),
        *("-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3.ip.bind=127.0.0.1"),
        *("-master.telemetry=false", "-s3.port.iceberg=0", "-s3.iam=false"),
        *("-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"),
        *("-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=100MiB"),
        *(f"-{name}={port}" for name, port in ports.items()),
    ]
    environment = {"HOME": str(directory), "AWS_EC2_METADATA_DISABLED": "true"}
    log_path = directory / "seaweedfs.log"
    with log_path.open("wb") as log:
        process = subprocess.Popen(command, cwd=directory, env=environment, stdout=log, stderr=log)
    s3 = client.of_service("s3", f"http://127.0.0.1:{ports['s3.port']}", KEY)

    def write() -> dict:
        assert process.poll() is None, log_path.read_text()[-3000:]
        if not s3.list_buckets()["Buckets"]:
            s3.create_bucket(Bucket=BUCKET)
        return s3.put_object(Bucket=BUCKET, Key="unrelated", Body=bytes(100_000))

    try:
        wait_for(
            write, "SeaweedFS", seconds=START_SECONDS_MAX, ignoring=(BotoCoreError, ClientError)
        )
        assert listening_addresses(process.pid) == {LOOPBACK}
        yield s3
    finally:
        process.kill()
        process.wait()
        for name in services:
            # SeaweedFS has no setting for the location of these sockets.
            socket = f"/tmp/seaweedfs-{name}-grpc-{ports[f'{name}.port.grpc']}.sock"
            Path(socket).unlink(missing_ok=True)


def listening_addresses(pid: int) -> set[str]:
    """Returns the addresses of the process's TCP listeners, in the kernel's notation."""
    own = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            own.add(os.readlink(descriptor))
    tables = Path(f"/proc/{pid}/net").glob("tcp*")
    rows = [line.split() for table in tables for line in table.read_text().splitlines()[1:]]
    listeners = [row for row in rows if row[3] == LISTENING and f"socket:[{row[9]}]" in own]
    return {row[1].split(":")[0] for row in listeners}
