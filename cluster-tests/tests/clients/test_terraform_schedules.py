"""Terraform's AWS provider creates, updates and destroys a schedule group and its schedules."""

import pytest

from squorum_tests.sqs.schedule import fails, scheduler_at, sending_role, take_one

pytestmark = [
    pytest.mark.timeout(900),
    pytest.mark.long("the provider needs several seconds for each command"),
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


def test_the_second_plan_is_empty(node, queue, fifo, unique, init_terraform):
    name, jobs, scheduler = unique(), queue(), scheduler_at(node.endpoint)
    terraform = init_terraform(
        CONFIGURATION,
        name=name,
        role=sending_role(node.endpoint, name),
        standard=jobs.arn,
        fifo=fifo().arn,
        dead=queue().arn,
    )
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
