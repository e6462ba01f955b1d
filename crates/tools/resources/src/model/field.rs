//! The description of one setting.

use std::ops::RangeInclusive;

use serde_json::Value;
use squorum_types::controls::Control;

#[derive(Debug)]
pub struct Field {
    /// The key in a resources file.
    pub key: &'static str,
    /// The name in the AWS API. A dot separates the name of a member within a JSON value. The name is
    /// empty if the setting is not an attribute.
    pub attribute: &'static str,
    pub value: Type,
    /// The value that applies if an endpoint does not report the attribute, in the API's notation.
    pub default: &'static str,
    pub is_fifo_only: bool,
    pub description: &'static str,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Type {
    Boolean,
    Integer(RangeInclusive<i64>),
    /// A number of seconds, which a file can also write as a duration.
    Seconds(RangeInclusive<i64>),
    /// A string with a maximum number of characters.
    Text(usize),
    Choice(&'static [&'static str]),
    /// The ARN of a role.
    Role,
    /// The name or ARN of a role, which need not be declared.
    RoleName,
    /// The name of a declared queue, or the ARN of any queue.
    Queue,
    Queues,
    /// The name of a declared topic, or the ARN of any topic.
    Topic,
    /// The name or ARN of a function.
    Function,
    Url,
    /// An RFC 3339 time, which the model holds in UTC and in whole seconds.
    Time,
    Document(Document),
    /// A list of event filter patterns.
    Patterns,
    Tags,
    /// A delivery control, which is stored as a tag of the queue.
    Control(Control),
}

/// The kinds of JSON document that a setting can hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
    AccessPolicy,
    DataProtectionPolicy,
    DeliveryPolicy,
    FilterPolicy,
    TrustPolicy,
    Other,
}

pub(super) const fn field(
    key: &'static str,
    attribute: &'static str,
    value: Type,
    description: &'static str,
) -> Field {
    Field {
        key,
        attribute,
        value,
        default: "",
        is_fifo_only: false,
        description,
    }
}

impl Field {
    pub(super) const fn or(mut self, default: &'static str) -> Field {
        self.default = default;
        self
    }

    pub(super) const fn fifo_only(mut self) -> Field {
        self.is_fifo_only = true;
        self
    }

    /// Converts the string that an API uses for an attribute to the setting's type. A string that
    /// cannot be converted is kept, so that it shows up as a difference.
    pub(crate) fn parse(&self, text: &str) -> Value {
        let parsed = match self.value {
            Type::Boolean => text
                .to_ascii_lowercase()
                .parse::<bool>()
                .ok()
                .map(Value::from),
            Type::Integer(_) | Type::Seconds(_) => text.trim().parse::<i64>().ok().map(Value::from),
            Type::Document(_) => serde_json::from_str(text).ok(),
            Type::Control(control) => super::control::parse(control, text).ok(),
            _ => None,
        };
        parsed.unwrap_or_else(|| text.into())
    }
}
