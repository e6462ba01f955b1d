//! The members of each request and their constraints, from the AWS service model.

use squorum_aws_protocol::query::model::{Field, Pattern, Shape, list, optional, required, text};

use super::Action;

pub(super) const RETRIES_MAX: i64 = 185;
pub(super) const AGE_SECONDS_MAX: i64 = 86_400;
pub(super) const RESULTS_MAX: i64 = 100;

const NAME: &Shape = &text(1, 64, Pattern::ScheduleName);
const ARN: &Shape = &text(1, 1_600, Pattern::Any);
const STATE: &Shape = &Shape::Choice(&["ENABLED", "DISABLED"]);
const TAG_KEY: &Shape = &text(1, 128, Pattern::Any);
const TAG: &Shape = &Shape::Structure(&[
    required("Key", TAG_KEY),
    required("Value", &text(1, 256, Pattern::Any)),
]);
const TAGS: &Shape = &list(TAG, 200);
const CLIENT_TOKEN: Field = optional("ClientToken", &text(1, 64, Pattern::ClientToken));
const RESOURCE_ARN: Field = required("ResourceArn", &text(1, 1_011, Pattern::Any));
const NEXT_TOKEN: Field = optional("NextToken", &text(1, 2_048, Pattern::Any));
const MAX_RESULTS: Field = optional("MaxResults", &Shape::Integer(1..=RESULTS_MAX));

const RETRY_POLICY: &Shape = &Shape::Structure(&[
    optional(
        "MaximumEventAgeInSeconds",
        &Shape::Integer(60..=AGE_SECONDS_MAX),
    ),
    optional("MaximumRetryAttempts", &Shape::Integer(0..=RETRIES_MAX)),
]);
const SQS_PARAMETERS: &Shape =
    &Shape::Structure(&[optional("MessageGroupId", &text(1, 128, Pattern::Any))]);
const WINDOW: &Shape = &Shape::Structure(&[
    required("Mode", &Shape::Choice(&["OFF", "FLEXIBLE"])),
    optional("MaximumWindowInMinutes", &Shape::Integer(1..=1_440)),
]);

/// The members of a target that Squorum supports.
pub(super) const TARGET: &[Field] = &[
    required("Arn", ARN),
    required("RoleArn", &text(1, 1_600, Pattern::RoleArn)),
    optional(
        "DeadLetterConfig",
        &Shape::Structure(&[optional("Arn", ARN)]),
    ),
    optional("RetryPolicy", RETRY_POLICY),
    // The size is checked separately, so that the error does not quote the input.
    optional("Input", &text(1, usize::MAX, Pattern::Any)),
    optional("SqsParameters", SQS_PARAMETERS),
];

const DEFINE_SCHEDULE: &[Field] = &[
    required("Name", NAME),
    optional("GroupName", NAME),
    required("ScheduleExpression", &text(1, 256, Pattern::Any)),
    optional("ScheduleExpressionTimezone", &text(1, 50, Pattern::Any)),
    optional("StartDate", &Shape::Timestamp),
    optional("EndDate", &Shape::Timestamp),
    optional("Description", &text(0, 512, Pattern::Any)),
    optional("State", STATE),
    required("Target", &Shape::Structure(TARGET)),
    required("FlexibleTimeWindow", WINDOW),
    optional("ActionAfterCompletion", &Shape::Choice(&["NONE", "DELETE"])),
    // AWS lacks this member. It makes an update conditional.
    optional("LastModificationDate", &Shape::Timestamp),
    CLIENT_TOKEN,
];
const SCHEDULE: &[Field] = &[
    required("Name", NAME),
    optional("GroupName", NAME),
    CLIENT_TOKEN,
];
const LIST_SCHEDULES: &[Field] = &[
    optional("GroupName", NAME),
    optional("NamePrefix", NAME),
    optional("State", STATE),
    NEXT_TOKEN,
    MAX_RESULTS,
];
const CREATE_GROUP: &[Field] = &[required("Name", NAME), optional("Tags", TAGS), CLIENT_TOKEN];
const GROUP: &[Field] = &[required("Name", NAME), CLIENT_TOKEN];
const LIST_GROUPS: &[Field] = &[optional("NamePrefix", NAME), NEXT_TOKEN, MAX_RESULTS];
const LIST_TAGS: &[Field] = &[RESOURCE_ARN];
const ADD_TAGS: &[Field] = &[RESOURCE_ARN, required("Tags", TAGS)];
const REMOVE_TAGS: &[Field] = &[RESOURCE_ARN, required("TagKeys", &list(TAG_KEY, 200))];

pub(super) fn members(action: Action) -> &'static [Field] {
    match action {
        Action::CreateSchedule | Action::UpdateSchedule => DEFINE_SCHEDULE,
        Action::GetSchedule | Action::DeleteSchedule => SCHEDULE,
        Action::ListSchedules => LIST_SCHEDULES,
        Action::CreateScheduleGroup => CREATE_GROUP,
        Action::GetScheduleGroup | Action::DeleteScheduleGroup => GROUP,
        Action::ListScheduleGroups => LIST_GROUPS,
        Action::ListTagsForResource => LIST_TAGS,
        Action::TagResource => ADD_TAGS,
        Action::UntagResource => REMOVE_TAGS,
    }
}
