//! Validation and editing of topic policies.

use serde_json::Value;
use squorum_identities::named_principals::one_or_more;
use squorum_policy::{Policy, PolicyKind};
use squorum_topics::TopicArn;
use squorum_topics::json::Document;

use super::{check_length, json};
use crate::sns::Action;
use crate::sns::error::{SnsError, invalid};

const BYTES_MAX: usize = 30_720;
const STATEMENTS_MAX: usize = 100;
/// A legacy action that grants nothing. It is accepted because older policies still contain it.
const LEGACY_ACTION: &str = "sns:Receive";

/// Returns the default policy of a new topic. The policy applies only to AWS services and grants no
/// permissions to users.
pub(in crate::sns) fn default(topic: &TopicArn) -> String {
    format!(
        concat!(
            r#"{{"Version":"2008-10-17","Id":"__default_policy_ID","Statement":[{{"#,
            r#""Sid":"__default_statement_ID","Effect":"Allow","Principal":{{"AWS":"*"}},"#,
            r#""Action":["SNS:GetTopicAttributes","SNS:SetTopicAttributes","SNS:AddPermission","#,
            r#""SNS:RemovePermission","SNS:DeleteTopic","SNS:Subscribe","#,
            r#""SNS:ListSubscriptionsByTopic","SNS:Publish"],"Resource":"{}","#,
            r#""Condition":{{"StringEquals":{{"AWS:SourceOwner":"{}"}}}}}}]}}"#,
        ),
        topic, topic.account
    )
}

pub(crate) fn check(text: &str) -> Result<(), SnsError> {
    check_length("Policy", text, BYTES_MAX)?;
    if !Document::parse(text).is_some_and(|document| document.root().is_object()) {
        return Err(SnsError::Invalid("Invalid parameter: Policy Error: null"));
    }
    Policy::parse(text, PolicyKind::Resource)
        .map_err(|error| invalid(format_args!("Policy Error: {error}")))?;
    let mut document = json("Policy", text)?;
    let statements = one_or_more(document.get_mut("Statement"));
    if statements.len() > STATEMENTS_MAX {
        return Err(invalid("Policy contains too many statements!"));
    }
    let actions = statements
        .iter_mut()
        .flat_map(|it| &*one_or_more(it.get_mut("Action")));
    match actions.filter_map(Value::as_str).all(is_in_scope) {
        true => Ok(()),
        false => Err(invalid("Policy statement action out of service scope!")),
    }
}

/// Applies `edit` to the statements of a policy and returns the updated document.
pub(in crate::sns) fn edit(
    text: &str,
    edit: impl FnOnce(&mut Vec<Value>) -> Result<(), SnsError>,
) -> Result<String, SnsError> {
    let mut document = json("Policy", text)?;
    let mut statements = one_or_more(document.get_mut("Statement")).to_vec();
    edit(&mut statements)?;
    document["Statement"] = statements.into();
    Ok(document.to_string())
}

fn is_in_scope(name: &str) -> bool {
    let shared = Action::ALL.into_iter().filter(|action| action.is_shared());
    let mut known = shared.map(Action::qualified).chain([LEGACY_ACTION]);
    name.contains('*') || known.any(|known| known.eq_ignore_ascii_case(name))
}
