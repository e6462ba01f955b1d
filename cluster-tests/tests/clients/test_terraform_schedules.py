"""Terraform's AWS provider creates, updates and destroys a schedule group and its schedules."""

import os
import shutil
import subprocess

import pytest

from squorum_tests.programs import clients
from squorum_tests.sqs.schedule import fails, scheduler_at, sending_role, take_one

PLUGINS = os.environ.get("SQUORUM_TERRAFORM_PLUGINS", "")
pytestmark = [
    pytest.mark.timeout(900),
    pytest.mark.long("the provider needs several seconds for each command"),
    pytest.mark.skipif(
        not (PLUGINS and shutil.which("terraform")),
        reason="needs terraform and SQUORUM_TERRAFORM_PLUGINS",
    ),
]
NO_CHANGES, CHANGES = 0, 2
CONFIGURATION = """
variable "endpoint" {}
variable "name" {}
variable "role" {}
variable "standard" {}
variable "fifo" {}
variable "dead" {}
variable "hour" { default = 2 }
variable "state" { default = "ENABLED" }
variable "tags" {
  type    = map(string)
  default = { team = "billing", stage = "test" }
}

provider "aws" {
  region                      = "us-east-1"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true

  endpoints {
    iam       = var.endpoint
    scheduler = var.endpoint
    sqs       = var.endpoint
    sts       = var.endpoint
  }
}

resource "aws_scheduler_schedule_group" "reports" {
  name = var.name
  tags = var.tags
}

resource "aws_scheduler_schedule" "nightly" {
  name                         = "nightly"
  group_name                   = aws_scheduler_schedule_group.reports.name
  description                  = "Builds the nightly report"
  state                        = var.state
  schedule_expression          = "cron(30 ${var.hour} ? * MON-FRI *)"
  schedule_expression_timezone = "Europe/Berlin"
  start_date                   = "2098-01-01T00:00:00Z"
  end_date                     = "2099-01-01T12:30:15Z"

  flexible_time_window {
    mode                      = "FLEXIBLE"
    maximum_window_in_minutes = 15
  }

  target {
    arn      = var.fifo
    role_arn = var.role
    input    = jsonencode({ report = "nightly" })

    retry_policy {
      maximum_event_age_in_seconds = 3600
      maximum_retry_attempts       = 3
    }

    dead_letter_config {
      arn = var.dead
    }

    sqs_parameters {
      message_group_id = "reports"
    }
  }
}

resource "aws_scheduler_schedule" "minimal" {
  name                = var.name
  schedule_expression = "rate(1 hour)"

  flexible_time_window {
    mode = "OFF"
  }

  target {
    arn      = var.standard
    role_arn = var.role
  }
}
"""


def test_the_second_plan_is_empty(node, queue, fifo, unique, tmp_path):
    name, jobs, scheduler = unique(), queue(), scheduler_at(node.endpoint)
    (tmp_path / "main.tf").write_text(CONFIGURATION)
    environment = clients.environment(
        node.endpoint,
        AWS_EC2_METADATA_DISABLED="true",
        CHECKPOINT_DISABLE="1",
        TF_CLI_CONFIG_FILE=os.devnull,
        TF_VAR_endpoint=node.endpoint,
        TF_VAR_name=name,
        TF_VAR_role=sending_role(node.endpoint, name),
        TF_VAR_standard=jobs.arn,
        TF_VAR_fifo=fifo().arn,
        TF_VAR_dead=queue().arn,
    )

    def terraform(*arguments: str, expected: int = 0) -> None:
        command = ["terraform", *arguments, "-no-color", "-input=false"]
        done = subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=600
        )
        assert done.returncode == expected, f"{arguments}: {done.stdout}{done.stderr}"

    terraform("init", f"-plugin-dir={PLUGINS}")
    terraform("apply", "-auto-approve")
    assert take_one(jobs)["Body"] == "{}"
    terraform("plan", "-detailed-exitcode", expected=NO_CHANGES)
    created = scheduler.get_schedule(Name="nightly", GroupName=name)

    changes = ("-var=hour=4", "-var=state=DISABLED", '-var=tags={team="finance"}')
    terraform("plan", "-detailed-exitcode", *changes, expected=CHANGES)
    terraform("apply", "-auto-approve", *changes)
    terraform("plan", "-detailed-exitcode", *changes, expected=NO_CHANGES)
    found = scheduler.get_schedule(Name="nightly", GroupName=name)
    assert (found["ScheduleExpression"], found["State"]) == ("cron(30 4 ? * MON-FRI *)", "DISABLED")
    assert (found["Target"], found["CreationDate"]) == (created["Target"], created["CreationDate"])
    arn = scheduler.get_schedule_group(Name=name)["Arn"]
    tags = scheduler.list_tags_for_resource(ResourceArn=arn)["Tags"]
    assert tags == [{"Key": "team", "Value": "finance"}]

    terraform("destroy", "-auto-approve", *changes)
    for get in (scheduler.get_schedule, scheduler.get_schedule_group):
        with fails("ResourceNotFoundException"):
            get(Name=name)
