//! Statements that calls add to a topic's policy and take out of it.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_types::AccountId;

use super::Answer;
use super::topics::set_attribute;
use crate::backend::Backend;
use crate::credential::root_of;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::validation::policy;
use crate::sns::{Action, Call};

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

pub(super) async fn add(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let root = |account: &String| Some(root_of(&AccountId::parse(account)?, &call.caller.region));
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
    edit_statements(call, Action::AddPermission, &request.topic_arn, append).await
}

pub(super) async fn remove(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    let take_out = |statements: &mut Vec<Value>| {
        statements.retain(|known| known["Sid"] != request.label);
        Ok(())
    };
    edit_statements(call, Action::RemovePermission, &request.topic_arn, take_out).await
}

async fn edit_statements(
    call: &Call<'_, impl Backend>,
    action: Action,
    arn: &str,
    edit: impl Fn(&mut Vec<Value>) -> Result<(), SnsError>,
) -> Answer {
    let edit = |topic: &mut Topic| {
        let policy = policy::edit(&topic.current_policy(call.service)?, &edit)?;
        set_attribute(call, topic, "Policy", &policy)
    };
    call.edit(arn, action.into(), edit).await
}

fn one_or_list(mut values: Vec<String>) -> Value {
    match values.len() {
        1 => values.remove(0).into(),
        _ => values.into(),
    }
}
