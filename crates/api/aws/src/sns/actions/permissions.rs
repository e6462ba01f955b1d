//! The `AddPermission` and `RemovePermission` actions, which edit the statements of a topic's
//! policy.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_types::AccountId;

use super::ActionResult;
use super::topics::set_attribute;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::validation::policy;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    topic_arn: String,
    label: String,
    #[serde(rename = "AWSAccountId")]
    accounts: Vec<String>,
    #[serde(rename = "ActionName")]
    actions: Vec<String>,
}

pub(super) async fn add(context: &Context<'_>, request: Request) -> ActionResult {
    let root = |account: &String| Some(AccountId::parse(account)?.root_arn(&context.caller.region));
    let roots: Option<Vec<_>> = request.accounts.iter().map(root).collect();
    let roots = roots
        .filter(|roots| !roots.is_empty())
        .ok_or_else(|| invalid("A provided account ID is not valid"))?;
    let actions = request.actions.iter().map(|name| format!("SNS:{name}"));
    let statement = json!({
        "Sid": request.label,
        "Effect": "Allow",
        "Principal": {"AWS": one_or_list(roots)},
        "Action": one_or_list(actions.collect()),
        "Resource": request.topic_arn,
    });
    let append = |statements: &mut Vec<Value>| {
        if statements.iter().any(|known| known["Sid"] == request.label) {
            return Err(invalid("Statement already exists"));
        }
        statements.push(statement.clone());
        Ok(())
    };
    edit_statements(context, append).await
}

pub(super) async fn remove(context: &Context<'_>, request: Request) -> ActionResult {
    let remove_statement = |statements: &mut Vec<Value>| {
        statements.retain(|known| known["Sid"] != request.label);
        Ok(())
    };
    edit_statements(context, remove_statement).await
}

async fn edit_statements(
    context: &Context<'_>,
    edit: impl Fn(&mut Vec<Value>) -> Result<(), SnsError> + Send + Sync,
) -> ActionResult {
    let edit = |topic: &mut Topic| {
        let policy = policy::edit(&topic.current_policy(context.service)?, &edit)?;
        set_attribute(context, topic, "Policy", &policy)
    };
    context.edit(edit).await
}

fn one_or_list(mut values: Vec<String>) -> Value {
    match values.len() {
        1 => values.remove(0).into(),
        _ => values.into(),
    }
}
