//! The actions on the tags of a mapping.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_functions::{FunctionArn, MappingArn, records};
use squorum_proto::push::Mapping;
use squorum_records::TypedRecords;
use squorum_types::limits::{TAG_KEY_CHARACTERS, TAG_VALUE_CHARACTERS};

use super::LambdaError;
use super::error::invalid;
use super::operation::Context;
use super::route::Action;

pub(super) const COUNT_MAX: usize = 50;
pub(super) const ARN_RULE: &str = r"satisfy regular expression pattern: arn:(aws[a-zA-Z-]*):lambda:[a-z0-9-]+:\d{12}:(function:[a-zA-Z0-9-_]+(:(\$LATEST|[a-zA-Z0-9-_]+))?|event-source-mapping:[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})";

/// Returns `true` if `text` satisfies [`ARN_RULE`].
pub(super) fn is_taggable_arn(text: &str) -> bool {
    let has_uuid = |arn: MappingArn| {
        let is_allowed = |byte: u8| byte.is_ascii_hexdigit() || byte == b'-';
        arn.uuid.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && arn.uuid.bytes().all(is_allowed)
    };
    FunctionArn::parse(text).is_some() || MappingArn::parse(text).is_some_and(has_uuid)
}

pub(super) fn list(context: &Context<'_>) -> Result<Value, LambdaError> {
    Ok(json!({"Tags": context.mapping()?.1.value.tags}))
}

/// Implements `TagResource` and `UntagResource`.
pub(super) async fn change(context: &Context<'_>) -> Result<(), LambdaError> {
    let plan = || {
        let (arn, old) = context.mapping()?;
        let mut new = old.value.clone();
        match context.route.action {
            Action::TagResource => add(&mut new, &context.body["Tags"])?,
            _ => new
                .tags
                .retain(|key, _| context.route.query.values("tagKeys").all(|it| it != key)),
        }
        Ok((records::replace(arn, Some(&old), Some(&new)), ()))
    };
    context.call.backend.update(plan).await
}

/// Validates the `Tags` member of a request, and adds the tags to a mapping.
pub(super) fn add(mapping: &mut Mapping, tags: &Value) -> Result<(), LambdaError> {
    let tags = Option::<BTreeMap<String, String>>::deserialize(tags);
    for (key, value) in tags
        .map_err(|_| invalid("Tags must be a map of strings."))?
        .unwrap_or_default()
    {
        if !TAG_KEY_CHARACTERS.contains(&key.chars().count())
            || !TAG_VALUE_CHARACTERS.contains(&value.chars().count())
        {
            return Err(invalid(
                "A tag key must have 1 to 128 characters, and a tag value at most 256.",
            ));
        }
        // Policies compare tag keys without regard to case, so such keys would be ambiguous.
        if mapping
            .tags
            .keys()
            .any(|it| *it != key && it.to_lowercase() == key.to_lowercase())
        {
            return Err(invalid(
                "A mapping cannot have tag keys that differ only in case.",
            ));
        }
        mapping.tags.insert(key, value);
        if mapping.tags.len() > COUNT_MAX {
            return Err(invalid("Number of tags exceeds resource tag limit."));
        }
    }
    Ok(())
}
