"""A Celery application whose task fails while the file that OUTAGE names exists.

It has no retries of its own. A failed task is left in the queue, and returns when its visibility
timeout ends.
"""

import os

from celery import Celery

app = Celery("outage", broker=os.environ["BROKER_URL"])
app.conf.update(
    task_acks_late=True,
    task_acks_on_failure_or_timeout=False,
    broker_transport_options={
        "region": "us-east-1",
        "is_secure": "BROKER_SPEAKS_TLS" in os.environ,
        "wait_time_seconds": 1,
        "polling_interval": 0.1,
    },
)


@app.task
def store(line: str) -> None:
    if os.path.exists(os.environ["OUTAGE"]):
        raise ConnectionError("the database is down")
    with open(os.environ["STORED"], "a") as file:
        file.write(f"{line}\n")
