//! The settings of a recurring schedule and of a schedule group.

use std::time::SystemTime;

use squorum_client::reference::DEFAULT_SCHEDULE_ROLE;
use squorum_schedules::{DEFAULT_GROUP, Timetable, TimetableError};
use squorum_types::Timestamp;

use super::Settings;
use super::field::{Field, Type, field};

/// The keys of which a schedule has exactly one.
pub(crate) const TARGET_KEYS: [&str; 3] = ["queue", "topic", "universal-target"];
pub(crate) const UNIVERSAL_TARGETS: &[&str] = &["sqs:sendMessage", "sns:publish"];

pub(super) static GROUP_FIELDS: &[Field] = &[field(
    "tags",
    "",
    Type::Tags,
    "Tags to add or change. Other tags are kept.",
)];

pub(super) static FIELDS: &[Field] = &[
    field(
        "expression",
        "ScheduleExpression",
        Type::Text(256),
        "A `rate()` or `cron()` expression. Required.",
    ),
    field(
        "time-zone",
        "ScheduleExpressionTimezone",
        Type::Text(50),
        "IANA time zone of the expression.",
    )
    .or("UTC"),
    field(
        "start-date",
        "StartDate",
        Type::Time,
        "Time before which the schedule does not run.",
    ),
    field(
        "end-date",
        "EndDate",
        Type::Time,
        "Time after which the schedule does not run.",
    ),
    field(
        "enabled",
        "State",
        Type::Boolean,
        "Whether the schedule runs.",
    )
    .or("true"),
    field(
        "description",
        "Description",
        Type::Text(512),
        "Description of the schedule.",
    ),
    field(
        "queue",
        "",
        Type::Queue,
        "Queue that receives the messages.",
    ),
    field(
        "topic",
        "",
        Type::Topic,
        "Standard topic that receives the messages.",
    ),
    field(
        "universal-target",
        "",
        Type::Choice(UNIVERSAL_TARGETS),
        "Action to call, with `input` as its request.",
    ),
    field(
        "input",
        "Target.Input",
        Type::Text(262_144),
        "Body of each message.",
    ),
    field(
        "message-group-id",
        "Target.SqsParameters.MessageGroupId",
        Type::Text(128),
        "Message group in the queue. Required for a FIFO queue.",
    ),
    field(
        "role",
        "Target.RoleArn",
        Type::RoleName,
        "Role as which each run is authorized.",
    )
    .or(DEFAULT_SCHEDULE_ROLE),
    field(
        "dead-letter-queue",
        "Target.DeadLetterConfig.Arn",
        Type::Queue,
        "Standard queue for the runs that fail.",
    ),
    field(
        "maximum-retry-attempts",
        "Target.RetryPolicy.MaximumRetryAttempts",
        Type::Integer(0..=185),
        "Maximum number of retries of a run.",
    )
    .or("185"),
    field(
        "maximum-event-age-in-seconds",
        "Target.RetryPolicy.MaximumEventAgeInSeconds",
        Type::Seconds(60..=86_400),
        "Time for which a run is retried or made up.",
    )
    .or("86400"),
    field(
        "maximum-window-in-minutes",
        "FlexibleTimeWindow.MaximumWindowInMinutes",
        Type::Integer(0..=1_440),
        "Length of the flexible time window, or 0 to turn it off.",
    )
    .or("0"),
    field(
        "action-after-completion",
        "ActionAfterCompletion",
        Type::Choice(&["NONE", "DELETE"]),
        "Whether the schedule is deleted after its last run.",
    )
    .or("NONE"),
    field(
        "kms-key-arn",
        "KmsKeyArn",
        Type::Text(2_048),
        "KMS key that encrypts the input on AWS. Squorum rejects it.",
    ),
];

/// Splits the name of a schedule in the model into its group and its own name.
pub(crate) fn split_name(name: &str) -> (&str, &str) {
    name.split_once('/').unwrap_or((DEFAULT_GROUP, name))
}

/// Does the opposite of [`split_name`].
pub(crate) fn join_name(group: &str, name: &str) -> String {
    match group {
        DEFAULT_GROUP => name.to_owned(),
        _ => format!("{group}/{name}"),
    }
}

pub(crate) fn is_one_time(expression: &str) -> bool {
    expression.starts_with("at(")
}

/// Converts a time with an offset to Unix milliseconds, discarding any fraction of a second.
pub(crate) fn parse_time(text: &str) -> Option<u64> {
    let time = text.trim().parse::<jiff::Timestamp>().ok()?;
    u64::try_from(time.as_second() * 1_000).ok()
}

pub(crate) fn now() -> Timestamp {
    SystemTime::now().into()
}

/// Returns `true` if a schedule has no runs left.
pub(crate) fn has_ended(settings: &Settings) -> bool {
    timetable(settings).is_ok_and(|it| it.first(now().0).is_none())
}

pub(crate) fn timetable(settings: &Settings) -> Result<Timetable, TimetableError> {
    let zone = Some(settings.text("time-zone")).filter(|it| !it.is_empty());
    let [start, end] = ["start-date", "end-date"].map(|key| parse_time(settings.text(key)));
    Timetable::parse(
        settings.text("expression"),
        zone.unwrap_or("UTC"),
        start,
        end,
    )
}
