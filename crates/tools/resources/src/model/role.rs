//! The settings of an IAM role and of an IAM user.

use super::field::{Document, Field, Type, field};

pub(super) static USER_FIELDS: &[Field] = &[field(
    "policy",
    "",
    Type::Document(Document::AccessPolicy),
    "Permissions of the user, stored as its inline policy `declared`.",
)];

pub(super) static FIELDS: &[Field] = &[
    field(
        "assume-role-policy",
        "AssumeRolePolicyDocument",
        Type::Document(Document::TrustPolicy),
        "Trust policy, which specifies who can assume the role. Required.",
    ),
    field(
        "policy",
        "",
        Type::Document(Document::AccessPolicy),
        "Permissions of the role, stored as its inline policy `declared`.",
    ),
    field(
        "description",
        "Description",
        Type::Text(1_000),
        "Description of the role.",
    ),
    field(
        "max-session-duration",
        "MaxSessionDuration",
        Type::Seconds(3_600..=43_200),
        "Maximum duration of a session, in seconds.",
    )
    .or("3600"),
];
