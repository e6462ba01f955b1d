"""Receives a topic's notifications over HTTP, verifies them and stores each one once."""

import argparse
import contextlib
import http.client
import http.server
import json
import signal
import sqlite3
import sys
import urllib.parse
import urllib.request

import signatures

# A message can be 1 MiB long, and JSON needs up to six bytes for each of its bytes.
BODY_BYTES_MAX = 7 << 20
TABLE = "CREATE TABLE IF NOT EXISTS notifications (id TEXT PRIMARY KEY, message TEXT)"


class Server(http.server.ThreadingHTTPServer):
    # Squorum opens up to 16 connections at once for each subscription.
    request_queue_size = 64
    options: argparse.Namespace


class Handler(http.server.BaseHTTPRequestHandler):
    server: Server
    timeout = 15

    def do_POST(self) -> None:
        try:
            self.handle_message(self.read_message())
            status = 204
        except signatures.InvalidMessage as error:
            report(f"rejected a message: {error}")
            status = 403
        except (OSError, http.client.HTTPException, sqlite3.Error) as error:
            report(f"failed temporarily: {error}")
            status = 503
        self.send_response(status)
        self.end_headers()

    def read_message(self) -> dict:
        try:
            length = int(self.headers.get("Content-Length", ""))
            if not 0 < length <= BODY_BYTES_MAX:
                raise signatures.InvalidMessage(f"the body has {length} bytes")
            message = json.loads(self.rfile.read(length))
        except ValueError as error:
            raise signatures.InvalidMessage("the body is not JSON") from error
        options = self.server.options
        # The server signs the messages of all topics, including those of other accounts.
        if not isinstance(message, dict) or message.get("TopicArn") != options.topic_arn:
            raise signatures.InvalidMessage("the message is not from the expected topic")
        signatures.verify(message, options.squorum_url)
        return message

    def handle_message(self, message: dict) -> None:
        options = self.server.options
        if message["Type"] == "SubscriptionConfirmation":
            confirm(options.squorum_url, options.topic_arn, message["Token"])
            report("confirmed the subscription")
        elif message["Type"] == "Notification":
            is_new = store(options.database, message)
            report(f"{'stored' if is_new else 'skipped duplicate'} {message['Message']}")
        else:
            report("the subscription was deleted")

    def log_message(self, *_: object) -> None:
        pass


def confirm(squorum_url: str, topic_arn: str, token: str) -> None:
    """Sends the same request as a visit to SubscribeURL, but always to the configured server."""
    query = {"Action": "ConfirmSubscription", "TopicArn": topic_arn, "Token": token}
    url = f"{squorum_url}/?{urllib.parse.urlencode(query)}"
    urllib.request.urlopen(url, timeout=signatures.TIMEOUT_SECONDS).close()


def store(path: str, message: dict) -> bool:
    """Commits the notification, and returns false if it was already stored."""
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        database.execute(TABLE)
        row = (message["MessageId"], message["Message"])
        return bool(
            database.execute("INSERT OR IGNORE INTO notifications VALUES (?, ?)", row).rowcount
        )


def report(line: str) -> None:
    print(f"{line}\n", end="", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("topic_arn")
    parser.add_argument("--squorum-url", default="http://localhost:9324")
    parser.add_argument("--listen", default="127.0.0.1:8080", metavar="HOST:PORT")
    parser.add_argument("--database", default="notifications.sqlite")
    options = parser.parse_args()
    options.squorum_url = options.squorum_url.rstrip("/")
    host, port = options.listen.rsplit(":", 1)
    # A request that is interrupted by the exit gets no response, so Squorum sends it again.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    with Server((host, int(port)), Handler) as server:
        server.options = options
        report(f"listening on {options.listen}")
        server.serve_forever()


if __name__ == "__main__":
    main()
