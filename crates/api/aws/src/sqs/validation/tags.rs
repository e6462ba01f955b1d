//! Validation of queue tags.

use std::ops::RangeInclusive;

use squorum_types::limits::{TAG_KEY_CHARACTERS, TAG_VALUE_CHARACTERS, TAGS_MAX};
use squorum_types::{QueueName, QueueTags};

use crate::shape::{List, Map, Text};
use crate::sqs::error::ApiError;

const KEY_LENGTH: &str = "Tag keys must be between 1 and 128 characters in length.";
const VALUE_LENGTH: &str = "Tag values must be between 0 and 256 characters in length.";
const CHARACTERS: &str = "Tag keys and values can only include letters, digits, whitespace and \
                          the characters _ . : / = + - @";
const RESERVED: &str = "Caller is an end user and not allowed to mutate system tags";

/// Validates tags to add to a queue. The queue name is used only in error messages.
pub(crate) fn check_tags(
    queue: &QueueName,
    tags: &Map<'_, Text<'_>>,
) -> Result<QueueTags, ApiError> {
    if tags.total > TAGS_MAX {
        return Err(ApiError::TooManyTags {
            queue: queue.clone(),
        });
    }
    let tags = tags.entries.iter().map(|(key, value)| {
        check_length(key, &TAG_KEY_CHARACTERS, KEY_LENGTH)?;
        check_length(value, &TAG_VALUE_CHARACTERS, VALUE_LENGTH)?;
        check_characters(key)?;
        check_characters(value)?;
        Ok((key.as_str().to_owned(), value.as_str().to_owned()))
    });
    tags.collect()
}

/// Validates the keys of tags to remove.
pub(crate) fn check_tag_keys(keys: &List<Text<'_>>) -> Result<Vec<String>, ApiError> {
    if keys.total > keys.items.len() {
        let parameter = "TagKeys";
        return Err(ApiError::TooManyElements { parameter });
    }
    let keys = keys.items.iter().map(|key| {
        check_length(key, &TAG_KEY_CHARACTERS, KEY_LENGTH)?;
        Ok(key.as_str().to_owned())
    });
    keys.collect()
}

fn check_length(
    text: &str,
    characters: &RangeInclusive<usize>,
    rejection: &'static str,
) -> Result<(), ApiError> {
    match characters.contains(&text.chars().count()) {
        true => Ok(()),
        false => Err(ApiError::ParameterRejected(rejection)),
    }
}

fn check_characters(text: &str) -> Result<(), ApiError> {
    let allowed = |character: char| {
        character.is_alphanumeric()
            || character.is_whitespace()
            || matches!(character, '_' | '.' | ':' | '/' | '=' | '+' | '-' | '@')
    };
    let start = text.as_bytes().get(..4);
    if start.is_some_and(|start| start.eq_ignore_ascii_case(b"aws:")) {
        Err(ApiError::ParameterRejected(RESERVED))
    } else if text.chars().all(allowed) {
        Ok(())
    } else {
        Err(ApiError::ParameterRejected(CHARACTERS))
    }
}
