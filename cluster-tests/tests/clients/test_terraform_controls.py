"""Terraform's AWS provider sets delivery controls, and leaves an operator's pause alone if told to."""

import pytest

from squorum_tests.sqs import client
from squorum_tests.sqs.controls import controls_of, set_controls
from squorum_tests.sqs.queue import Queue

pytestmark = [
    pytest.mark.timeout(900),
    pytest.mark.long("the provider waits half a minute for a new queue"),
]
NO_CHANGES, CHANGES = 0, 2
CONFIGURATION = """
variable "endpoint" {}
variable "name" {}
variable "rate" { default = "14/s burst=5" }
variable "ignored" {
  type    = list(string)
  default = ["squorum:control:paused"]
}

provider "aws" {
  region                      = "us-east-1"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true

  endpoints {
    iam = var.endpoint
    sqs = var.endpoint
    sts = var.endpoint
  }

  ignore_tags {
    keys = var.ignored
  }
}

resource "aws_sqs_queue" "jobs" {
  name = var.name
  tags = {
    "team"                          = "billing"
    "squorum:control:retry-delay"   = "max=600s min=1s"
    "squorum:control:max-rate"      = var.rate
    "squorum:control:max-in-flight" = 20
    "squorum:control:max-messages"  = 1000
  }
}
"""


def test_the_second_plan_is_empty(node, unique, init_terraform):
    name = unique()
    terraform = init_terraform(CONFIGURATION, name=name)
    terraform("apply", "-auto-approve")
    terraform("plan", "-detailed-exitcode", expected=NO_CHANGES)
    sqs = client.sqs(node.endpoint)
    jobs = Queue(sqs, sqs.get_queue_url(QueueName=name)["QueueUrl"])
    limits = controls_of(node, jobs)
    assert limits.keys() == {"retry-delay", "max-rate", "max-in-flight", "max-messages"}

    set_controls(jobs, paused="true")
    jobs.send()
    terraform("plan", "-detailed-exitcode", expected=NO_CHANGES)
    slower = "-var=rate=100/m"
    terraform("apply", "-auto-approve", slower)
    terraform("plan", "-detailed-exitcode", slower, expected=NO_CHANGES)
    assert controls_of(node, jobs) == limits | {"max-rate": "100/m", "paused": "true"}
    assert jobs.receive() == []

    # Without `ignore_tags`, Terraform removes the tag and thereby resumes the queue.
    terraform("plan", "-detailed-exitcode", slower, "-var=ignored=[]", expected=CHANGES)
    terraform("apply", "-auto-approve", slower, "-var=ignored=[]")
    jobs.receive_one()
