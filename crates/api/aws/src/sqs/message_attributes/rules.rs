//! Validation of SQS message attributes.

use http::request::Parts;
use squorum_aws_protocol::echo;
use squorum_types::limits::{MESSAGE_ATTRIBUTE_NAME_BYTES_MAX, MESSAGE_ATTRIBUTES_MAX};

use super::{Attribute, Number, NumberError, Value};
use crate::shape::Map;
use crate::sqs::generated::{ErrorShape, MessageAttributeValue, MessageSystemAttributeValue};
use crate::sqs::validation::has_only_valid_characters;

const TRACE_HEADER: &str = "AWSTraceHeader";
const TRACE_HEADER_BYTES_MAX: usize = 1024;
/// The largest power of ten that the SQS documentation allows in a `Number` attribute.
const NUMBER_MAGNITUDE_MAX: i64 = 126;

/// A validation error for message attributes. The messages use AWS's wording.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum MessageAttributeError {
    #[error("Number of message attributes [{0}] exceeds the allowed maximum [10].")]
    TooMany(usize),
    #[error("The request must contain non-empty message (user) attribute names.")]
    EmptyName,
    #[error("Message (user) attribute name must be shorter than 256 bytes.")]
    NameTooLong,
    #[error("Message (user) attribute name must not {0}.")]
    NameDots(&'static str),
    #[error(
        "Message (user) attribute name contains invalid non-alphanumeric character '#x{:X}'. You can \
         use only alphanumeric characters, hyphens (-), underscores (_), or periods (.).",
        u32::from(*.0)
    )]
    NameCharacter(char),
    #[error(
        "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are \
         reserved for internal use."
    )]
    NameReserved,
    #[error("The message attribute '{0}' must contain non-empty message attribute type.")]
    EmptyType(String),
    #[error("Message (user) attribute type must be shorter than 256 bytes.")]
    TypeTooLong,
    #[error(
        "The type of message (user) attribute '{0}' is invalid. You must use only the following \
         supported type prefixes: Binary, Number, String."
    )]
    TypeInvalid(String),
    #[error(
        "Message (user) attribute '{name}' must contain a non-empty value of type '{data_type}'."
    )]
    EmptyValue { name: String, data_type: String },
    #[error("Message attribute list values in SendMessage operation are not supported.")]
    ListValue,
    #[error("Message (user) attribute '{name}' with type '{kind}' must use field '{field}'.")]
    WrongField {
        name: String,
        kind: &'static str,
        field: &'static str,
    },
    #[error("Can't cast the value of message (user) attribute '{0}' to a number.")]
    NotANumber(String),
    #[error(
        "Message (user) attribute '{name}' number value [{value}] must contain fewer than 38 \
         precision digits."
    )]
    TooPrecise { name: String, value: String },
    #[error(
        "Message (user) attribute '{name}' number value [{value}] must be between 10^-128 and 10^126."
    )]
    OutOfRange { name: String, value: String },
    #[error(
        "Invalid characters found. Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | \
         #xE000 to #xFFFD | #x10000 to #x10FFFF"
    )]
    InvalidCharacters,
    #[error("Message system attribute name '{0}' is invalid.")]
    SystemNameInvalid(String),
    #[error(
        "Message system attribute 'AWSTraceHeader' must contain a non-empty value of type '{0}'."
    )]
    EmptySystemValue(String),
}

impl MessageAttributeError {
    pub(crate) fn shape(&self) -> ErrorShape {
        match self {
            MessageAttributeError::ListValue => ErrorShape::UnsupportedOperation,
            _ => ErrorShape::InvalidParameterValueException,
        }
    }
}

/// Returns the size of the attributes as AWS calculates it, which is the sum of their names, types
/// and values. The attributes do not have to be validated first.
pub(crate) fn attributes_size(attributes: &Map<'_, MessageAttributeValue<'_>>) -> usize {
    let bytes = |(name, value): &(crate::shape::Text<'_>, MessageAttributeValue<'_>)| {
        name.len()
            + value.data_type.as_ref().map_or(0, |text| text.len())
            + value.string_value.as_ref().map_or(0, |text| text.len())
            + value.binary_value.as_ref().map_or(0, |blob| blob.0.len())
    };
    attributes.entries.iter().map(bytes).sum()
}

/// Validates the attributes and returns them sorted by name.
pub(crate) fn check_attributes<'a>(
    attributes: &'a Map<'_, MessageAttributeValue<'_>>,
) -> Result<Vec<Attribute<'a>>, MessageAttributeError> {
    if attributes.total > MESSAGE_ATTRIBUTES_MAX {
        return Err(MessageAttributeError::TooMany(attributes.total));
    }
    let mut checked = Vec::with_capacity(attributes.entries.len());
    for (name, value) in &attributes.entries {
        checked.push(check_attribute(name, value)?);
    }
    checked.sort_unstable_by_key(|attribute| attribute.name);
    Ok(checked)
}

fn check_attribute<'a>(
    name: &'a str,
    value: &'a MessageAttributeValue<'_>,
) -> Result<Attribute<'a>, MessageAttributeError> {
    use MessageAttributeError as E;
    check_name(name)?;
    let lists = [
        value.string_list_values.as_ref().map(|list| list.total),
        value.binary_list_values.as_ref().map(|list| list.total),
    ];
    if lists.into_iter().flatten().any(|total| total > 0) {
        return Err(E::ListValue);
    }
    let data_type = value.data_type.as_deref().unwrap_or("");
    if data_type.is_empty() {
        return Err(E::EmptyType(echo(name)));
    }
    if data_type.len() > MESSAGE_ATTRIBUTE_NAME_BYTES_MAX {
        return Err(E::TypeTooLong);
    }
    let (prefix, label) = data_type.split_once('.').unwrap_or((data_type, "-"));
    if label.is_empty() || !has_only_valid_characters(label) {
        return Err(E::TypeInvalid(echo(name)));
    }
    let value = match prefix {
        "String" => text_value(name, value, "String")?,
        "Number" => number_value(name, value)?,
        "Binary" => binary_value(name, value)?,
        _ => return Err(E::TypeInvalid(echo(name))),
    };
    Ok(Attribute {
        name,
        data_type,
        value,
    })
}

fn check_name(name: &str) -> Result<(), MessageAttributeError> {
    use MessageAttributeError as E;
    if name.is_empty() {
        return Err(E::EmptyName);
    }
    if name.len() > MESSAGE_ATTRIBUTE_NAME_BYTES_MAX {
        return Err(E::NameTooLong);
    }
    for (is_wrong, what) in [
        (name.starts_with('.'), "begin with character '.'"),
        (name.ends_with('.'), "end with character '.'"),
        (name.contains(".."), "have successive '.' characters"),
    ] {
        if is_wrong {
            return Err(E::NameDots(what));
        }
    }
    // AWS accepts non-ASCII letters, although its documentation says otherwise.
    let allowed = |c: char| c.is_alphanumeric() || matches!(c, '_' | '-' | '.');
    if let Some(character) = name.chars().find(|c| !allowed(*c)) {
        return Err(E::NameCharacter(character));
    }
    let begins_with = |prefix: &str| {
        name.get(..prefix.len())
            .is_some_and(|head| head.eq_ignore_ascii_case(prefix))
    };
    if begins_with("AWS.") || begins_with("Amazon.") {
        return Err(E::NameReserved);
    }
    Ok(())
}

/// Validates and returns the value of a `String` or `Number` attribute.
fn text_value<'a>(
    name: &str,
    value: &'a MessageAttributeValue<'_>,
    kind: &'static str,
) -> Result<Value<'a>, MessageAttributeError> {
    use MessageAttributeError as E;
    if value.binary_value.is_some() {
        let (name, field) = (echo(name), "String");
        return Err(E::WrongField { name, kind, field });
    }
    let text = value.string_value.as_deref().unwrap_or("");
    if text.is_empty() {
        return Err(empty_value(name, value));
    }
    if !has_only_valid_characters(text) {
        return Err(E::InvalidCharacters);
    }
    Ok(Value::Text(text))
}

fn number_value<'a>(
    name: &str,
    value: &'a MessageAttributeValue<'_>,
) -> Result<Value<'a>, MessageAttributeError> {
    use MessageAttributeError as E;
    let number = text_value(name, value, "Number")?;
    let text = value.string_value.as_deref().unwrap_or("");
    let Err(error) = Number::parse(text, NUMBER_MAGNITUDE_MAX) else {
        return Ok(number);
    };
    let (name, value) = (echo(name), echo(text));
    Err(match error {
        NumberError::Syntax => E::NotANumber(name),
        NumberError::Precision => E::TooPrecise { name, value },
        NumberError::Range => E::OutOfRange { name, value },
    })
}

fn binary_value<'a>(
    name: &str,
    value: &'a MessageAttributeValue<'_>,
) -> Result<Value<'a>, MessageAttributeError> {
    if value.string_value.is_some() {
        return Err(MessageAttributeError::WrongField {
            name: echo(name),
            kind: "Binary",
            field: "Binary",
        });
    }
    match &value.binary_value {
        Some(blob) if !blob.0.is_empty() => Ok(Value::Binary(&blob.0)),
        _ => Err(empty_value(name, value)),
    }
}

fn empty_value(name: &str, value: &MessageAttributeValue<'_>) -> MessageAttributeError {
    MessageAttributeError::EmptyValue {
        name: echo(name),
        data_type: echo(value.data_type.as_deref().unwrap_or("")),
    }
}

/// Validates the system attributes of a message. The only one that a sender can set is
/// `AWSTraceHeader`.
pub(crate) fn check_system_attributes<'a>(
    attributes: &'a Map<'_, MessageSystemAttributeValue<'_>>,
) -> Result<Option<Attribute<'a>>, MessageAttributeError> {
    use MessageAttributeError as E;
    let other = |(name, _): &&(crate::shape::Text<'_>, _)| name.as_str() != TRACE_HEADER;
    if let Some((name, _)) = attributes.entries.iter().find(other) {
        return Err(E::SystemNameInvalid(echo(name)));
    }
    let Some((name, value)) = attributes.entries.first() else {
        return Ok(None);
    };
    let data_type = value.data_type.as_deref().unwrap_or("");
    let text = value.string_value.as_deref().map(Value::Text);
    let binary = value.binary_value.as_ref();
    let value = text.or_else(|| binary.map(|blob| Value::Binary(&blob.0)));
    let value = value.filter(|value| !value.bytes().is_empty());
    Ok(Some(Attribute {
        name,
        data_type,
        value: value.ok_or_else(|| E::EmptySystemValue(echo(data_type)))?,
    }))
}

/// Returns the trace header to store for an `AWSTraceHeader` attribute. Returns `None` if the value
/// is malformed, because AWS silently drops such values.
pub(crate) fn stored_trace_header(attribute: Attribute<'_>) -> Option<&str> {
    match attribute.value {
        Value::Text(text) if attribute.data_type == "String" => {
            Some(text).filter(|text| is_trace_header(text))
        }
        _ => None,
    }
}

/// Returns the `X-Amzn-Trace-Id` header of a request, if it is present and valid.
pub(crate) fn trace_header_of(head: &Parts) -> Option<&str> {
    let value = head.headers.get("x-amzn-trace-id")?;
    value.to_str().ok().filter(|text| is_trace_header(text))
}

/// Returns `true` if `text` is a valid `AWSTraceHeader`, such as `Root=1-…;Sampled=1`.
fn is_trace_header(text: &str) -> bool {
    let has_root = text.split(';').any(|field| field.starts_with("Root="));
    has_root && text.len() <= TRACE_HEADER_BYTES_MAX && has_only_valid_characters(text)
}
