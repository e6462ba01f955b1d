//! Converts between the JSON of the API and the stored definition of a schedule.

use serde_json::{Value, json};
use squorum_aws_protocol::rest::without_nulls;
use squorum_proto::schedule::{Definition, Schedule, Target};
use squorum_schedules::{Run, ScheduleArn};
use squorum_types::{MessageId, QueueArn, Timestamp};

use super::SchedulerError;
use super::error::invalid;
use super::message::{self, Destination};
use super::model::{AGE_SECONDS_MAX, RETRIES_MAX, TARGET};
use crate::sqs::is_identifier;

pub(super) const INPUT_BYTES_MAX: usize = 256 * 1024;

/// Rejects the members that Squorum does not implement, which would otherwise be ignored.
pub(super) fn reject_unsupported(request: &Value) -> Result<(), SchedulerError> {
    if !request["KmsKeyArn"].is_null() {
        return Err(invalid(
            "Squorum does not support KmsKeyArn. Omit it: if the cluster has a master key, every \
             schedule is encrypted with the key of its account.",
        ));
    }
    let is_supported = |name: &str| TARGET.iter().any(|it| it.name == name);
    let mut members = request["Target"].as_object().into_iter().flatten();
    match members.find(|(name, value)| !value.is_null() && !is_supported(name)) {
        Some((name, _)) => Err(invalid(format_args!(
            "Squorum does not support {name} in a target. {}",
            message::SUPPORTED
        ))),
        None => Ok(()),
    }
}

/// Reads a request that satisfies the service model. Omitted members get their defaults.
pub(super) fn read(
    request: &Value,
    arn: &ScheduleArn,
    now: Timestamp,
) -> Result<Definition, SchedulerError> {
    let window = &request["FlexibleTimeWindow"];
    let window_minutes = match (
        window["Mode"] == "OFF",
        window["MaximumWindowInMinutes"].as_u64(),
    ) {
        (true, None) => 0,
        (false, Some(minutes)) => minutes as u32,
        _ => {
            return Err(invalid(
                "MaximumWindowInMinutes is required if the Mode of FlexibleTimeWindow is FLEXIBLE, \
                 and must be omitted if it is OFF.",
            ));
        }
    };
    let target = read_target(&request["Target"])?;
    // The message of a sample run shows whether the target would reject every run.
    message::check(&Run {
        arn,
        target: &target,
        base_url: "",
        scheduled_at_ms: now.0,
        execution_id: MessageId([0; 16]).to_string(),
        attempt: 1,
    })?;
    Ok(Definition {
        expression: text(&request["ScheduleExpression"]).unwrap_or_default(),
        time_zone: text(&request["ScheduleExpressionTimezone"]).unwrap_or_else(|| "UTC".to_owned()),
        start_ms: milliseconds(&request["StartDate"]),
        end_ms: milliseconds(&request["EndDate"]),
        window_minutes,
        is_deleted_after_completion: request["ActionAfterCompletion"] == "DELETE",
        is_disabled: request["State"] == state(true),
        description: text(&request["Description"]),
        target: Some(target),
    })
}

fn read_target(given: &Value) -> Result<Target, SchedulerError> {
    let limit = |name: &str, default| given["RetryPolicy"][name].as_i64().unwrap_or(default) as u32;
    let target = Target {
        arn: text(&given["Arn"]).unwrap_or_default(),
        role_arn: text(&given["RoleArn"]).unwrap_or_default(),
        input: text(&given["Input"]),
        message_group_id: text(&given["SqsParameters"]["MessageGroupId"]).unwrap_or_default(),
        dead_letter_arn: text(&given["DeadLetterConfig"]["Arn"]).unwrap_or_default(),
        retries_max: limit("MaximumRetryAttempts", RETRIES_MAX),
        age_max_seconds: limit("MaximumEventAgeInSeconds", AGE_SECONDS_MAX),
    };
    let (group_id, dead_letters) = (&target.message_group_id, &target.dead_letter_arn);
    let is_standard_queue = |arn| QueueArn::parse(arn).is_some_and(|it| !it.name.is_fifo());
    let reason = match Destination::parse(&target.arn).map_err(invalid)? {
        Destination::Queue(queue) if queue.name.is_fifo() && group_id.is_empty() => {
            "SqsParameters.MessageGroupId is required if the target is a FIFO queue."
        }
        Destination::Queue(_) if !group_id.is_empty() && !is_identifier(group_id) => {
            "SqsParameters.MessageGroupId can only include alphanumeric and punctuation characters."
        }
        Destination::Topic(_) | Destination::SendMessage | Destination::Publish
            if !group_id.is_empty() =>
        {
            "SqsParameters applies only if the Arn of the target is a queue. For a universal \
             target, put MessageGroupId into the Input."
        }
        _ if target
            .input
            .as_ref()
            .is_some_and(|it| it.len() > INPUT_BYTES_MAX) =>
        {
            "The Input must not be larger than 256 KB (262144 bytes)."
        }
        _ if !dead_letters.is_empty() && !is_standard_queue(dead_letters) => {
            "DeadLetterConfig.Arn must be the ARN of a standard queue. FIFO queues and other \
             resources are not supported."
        }
        _ => return Ok(target),
    };
    Err(invalid(reason))
}

/// Returns the response to `GetSchedule`.
pub(super) fn render(arn: &ScheduleArn, schedule: Schedule) -> Value {
    let mut definition = schedule.definition.unwrap_or_default();
    let target = definition.target.take().unwrap_or_default();
    let wrapped = |name: &str, value: &str| (!value.is_empty()).then(|| json!({name: value}));
    without_nulls(json!({
        "Arn": arn.to_string(),
        "Name": arn.name(),
        "GroupName": arn.group.name(),
        "ScheduleExpression": definition.expression,
        "ScheduleExpressionTimezone": definition.time_zone,
        "StartDate": definition.start_ms.map(seconds),
        "EndDate": definition.end_ms.map(seconds),
        "Description": definition.description,
        "State": state(definition.is_disabled),
        "CreationDate": seconds(schedule.created_at_ms),
        "LastModificationDate": seconds(schedule.modified_at_ms),
        "ActionAfterCompletion": if definition.is_deleted_after_completion { "DELETE" } else { "NONE" },
        "FlexibleTimeWindow": match definition.window_minutes {
            0 => json!({"Mode": "OFF"}),
            minutes => json!({"Mode": "FLEXIBLE", "MaximumWindowInMinutes": minutes}),
        },
        "Target": without_nulls(json!({
            "Arn": target.arn,
            "RoleArn": target.role_arn,
            "Input": target.input,
            "DeadLetterConfig": wrapped("Arn", &target.dead_letter_arn),
            "SqsParameters": wrapped("MessageGroupId", &target.message_group_id),
            "RetryPolicy": {
                "MaximumEventAgeInSeconds": target.age_max_seconds,
                "MaximumRetryAttempts": target.retries_max,
            },
        })),
    }))
}

pub(super) fn state(is_disabled: bool) -> &'static str {
    if is_disabled { "DISABLED" } else { "ENABLED" }
}

pub(super) fn seconds(milliseconds: u64) -> f64 {
    milliseconds as f64 / 1000.0
}

pub(super) fn milliseconds(seconds: &Value) -> Option<u64> {
    seconds.as_f64().map(|it| (it * 1000.0).round() as u64)
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}
