"""A runtime that posts a given text to Lambda's Runtime API, in place of a real runtime's result.

The arguments are the route, which is `response`, `error` or `init`, and the text. With the route
`wait`, the runtime only records the address of the API.
"""

import json
import os
import sys
import time
import urllib.request
from pathlib import Path

API = os.environ["AWS_LAMBDA_RUNTIME_API"]
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def request(path: str, body: bytes | None = None):
    return OPENER.open(f"http://{API}/2018-06-01/runtime/{path}", body)


def record_call(records: list) -> None:
    with Path(os.environ["CALLS_FILE"]).open("a") as file:
        file.write(f"{json.dumps({'event': {'Records': records}, 'api': API})}\n")


def main(route: str, text: str = "") -> None:
    if route == "wait":
        record_call([])
        time.sleep(300)
    if route == "init":
        record_call([])
        request("init/error", text.encode())
        sys.exit(1)
    while True:
        with request("invocation/next") as event:
            record_call(json.load(event)["Records"])
            request_id = event.headers["Lambda-Runtime-Aws-Request-Id"]
        request(f"invocation/{request_id}/{route}", text.encode()).close()


if __name__ == "__main__":
    main(*sys.argv[1:])
