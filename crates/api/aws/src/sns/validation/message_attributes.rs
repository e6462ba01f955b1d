//! Validation of SNS message attributes. The rules are almost the same as in SQS, but the error
//! messages differ.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::Deserialize;
use squorum_aws_protocol::echo;
use squorum_proto::topic::NotificationAttribute;
use squorum_types::Timestamp;
use squorum_types::limits::{MESSAGE_ATTRIBUTE_NAME_BYTES_MAX, MESSAGE_ATTRIBUTES_MAX};

use crate::sns::error::SnsError;
use crate::sqs::message_attributes::{
    Number, NumberError, deliver_at_of, digest_attributes, encode_normalized,
};
use crate::sqs::{Attribute, Value, has_only_valid_characters};

/// The largest exponent that a `Number` attribute can have. SNS only accepts numbers below 10^126.
const NUMBER_MAGNITUDE_MAX: i64 = 125;

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(in crate::sns) struct AttributeInput {
    data_type: String,
    string_value: Option<String>,
    /// The base64-encoded binary value.
    binary_value: Option<String>,
}

pub(in crate::sns) struct Attributes {
    /// The total size of all names, types and values.
    pub(super) size_bytes: usize,
    pub(in crate::sns) for_envelope: Vec<NotificationAttribute>,
    /// The attributes, encoded in the format in which queues store them. This is `None` if SQS
    /// would reject the attributes.
    pub(super) for_queues: Option<Bytes>,
    pub(super) deliver_at: Option<Timestamp>,
}

pub(in crate::sns) fn check(
    given: BTreeMap<String, AttributeInput>,
) -> Result<Attributes, SnsError> {
    let (mut for_envelope, mut binaries) = (Vec::new(), Vec::new());
    for (name, attribute) in given {
        check_name(&name).map_err(SnsError::MessageAttribute)?;
        binaries.push(check_value(&name, &attribute).map_err(SnsError::MessageAttribute)?);
        for_envelope.push(NotificationAttribute {
            name,
            data_type: attribute.data_type,
            value: attribute
                .string_value
                .or(attribute.binary_value)
                .unwrap_or_default(),
        });
    }
    let plain = for_envelope
        .iter()
        .zip(&binaries)
        .map(|(it, binary)| Attribute {
            name: &it.name,
            data_type: &it.data_type,
            value: binary
                .as_deref()
                .map_or(Value::Text(&it.value), Value::Binary),
        });
    let plain: Vec<_> = plain.collect();
    let is_valid = |it: &NotificationAttribute| {
        has_only_valid_characters(&it.data_type) && has_only_valid_characters(&it.value)
    };
    let fits_queues = plain.len() <= MESSAGE_ATTRIBUTES_MAX && for_envelope.iter().all(is_valid);
    let size = |it: &Attribute<'_>| it.name.len() + it.data_type.len() + it.value.bytes().len();
    let due = deliver_at_of(&plain).map_err(|it| SnsError::MessageAttribute(it.to_string()))?;
    Ok(Attributes {
        deliver_at: due.map(|it| it.at),
        size_bytes: plain.iter().map(size).sum(),
        for_queues: fits_queues.then(|| {
            let digest = digest_attributes(plain.iter().copied());
            digest
                .map(|digest| encode_normalized(&plain, digest))
                .unwrap_or_default()
        }),
        for_envelope,
    })
}

fn check_name(name: &str) -> Result<(), String> {
    // Like SQS, SNS accepts non-ASCII letters, although its documentation does not say so.
    let is_allowed = |it: &char| it.is_alphanumeric() || matches!(it, '-' | '_' | '.');
    let lower_case = name.to_ascii_lowercase();
    let reason = if name.is_empty() {
        "The request must contain non-empty message attribute name."
    } else if name.len() > MESSAGE_ATTRIBUTE_NAME_BYTES_MAX {
        "Length of message attribute name must be less than 256 bytes."
    } else if let Some(character) = name.chars().find(|it| !is_allowed(it)) {
        &format!(
            "Invalid non-alphanumeric character '#x{:X}' was found in the message attribute name. \
             Can only include alphanumeric characters, hyphens, underscores, or dots.",
            u32::from(character)
        )
    } else if name.starts_with('.') {
        "Invalid message attribute name starting with character '.' was found."
    } else if name.ends_with('.') {
        "Invalid message attribute name ending with character '.' was found."
    } else if name.contains("..") {
        "Message attribute name can not have successive '.' character."
    } else if lower_case.starts_with("aws.") || lower_case.starts_with("amazon.") {
        "Message attribute names starting with 'AWS.' or 'Amazon.' are reserved for use by Amazon."
    } else {
        return Ok(());
    };
    Err(reason.to_owned())
}

/// Validates an attribute's type and value. Returns the decoded bytes if the value is binary.
fn check_value(name: &str, attribute: &AttributeInput) -> Result<Option<Vec<u8>>, String> {
    let AttributeInput {
        data_type,
        string_value,
        binary_value,
    } = attribute;
    let (kind, label) = data_type.split_once('.').unwrap_or((data_type, "-"));
    let is_type = !label.is_empty() && data_type.len() <= MESSAGE_ATTRIBUTE_NAME_BYTES_MAX;
    let (field, value, other) = match kind {
        "String" | "Number" if is_type => ("String", string_value, binary_value),
        "Binary" if is_type => ("Binary", binary_value, string_value),
        _ => {
            return Err(format!(
                "The message attribute '{name}' has an invalid message attribute type, the set of \
                 supported type prefixes is Binary, Number, and String."
            ));
        }
    };
    match (kind, value.as_deref().unwrap_or_default()) {
        _ if other.is_some() => Err(format!(
            "The message attribute '{name}' with type '{kind}' must use field '{field}'."
        )),
        (_, "") => Err(format!(
            "The message attribute '{name}' must contain non-empty message attribute value for \
             message attribute type '{kind}'."
        )),
        ("Number", text) => check_number(name, text).map(|()| None),
        ("Binary", text) => STANDARD
            .decode(text)
            .map(Some)
            .map_err(|_| format!("The value of message attribute '{name}' is not valid base64.")),
        _ => Ok(None),
    }
}

fn check_number(name: &str, text: &str) -> Result<(), String> {
    let rule = match Number::parse(text, NUMBER_MAGNITUDE_MAX) {
        Ok(_) => return Ok(()),
        Err(NumberError::Syntax) => {
            return Err(format!(
                "Could not cast message attribute '{name}' value to number."
            ));
        }
        Err(NumberError::Precision) => "must have less than 38 precision digits",
        Err(NumberError::Range) => "scale must be 10^-128 and 10^126",
    };
    let value = echo(text);
    Err(format!(
        "Message attribute '{name}' number value [{value}] {rule}."
    ))
}
