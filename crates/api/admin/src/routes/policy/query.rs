//! Parses the query parameters of `GET /policy/explain`.

use squorum_aws::ExplainedAction;
use squorum_policy::QUEUE_PERMISSIONS;
use squorum_types::{AccountId, QueueName, Region};

#[derive(Debug)]
pub(super) struct ExplainQuery {
    pub(super) caller: Caller,
    pub(super) account: AccountId,
    pub(super) region: Region,
    pub(super) action: ExplainedAction,
    /// The name of the queue or topic. Empty if the action applies to the whole account.
    pub(super) name: String,
    /// Condition keys and their values. The keys are converted to lower case.
    pub(super) keys: Vec<(String, String)>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Caller {
    User(String),
    Role(String),
    AccessKey(String),
    Anonymous,
}

impl ExplainQuery {
    /// Parses the query parameters. On failure, returns an error message that can be sent to the
    /// client.
    pub(super) fn parse(parameters: Vec<(String, String)>) -> Result<ExplainQuery, String> {
        let (mut caller, mut action, mut queue, mut topic) = (None, None, None, None);
        let (mut account, mut region, mut keys) =
            (AccountId::default(), Region::default(), Vec::new());
        for (parameter, value) in parameters {
            let mut is_repeated = false;
            match parameter.as_str() {
                "user" => is_repeated = caller.replace(Caller::User(value)).is_some(),
                "role" => is_repeated = caller.replace(Caller::Role(value)).is_some(),
                "access-key" => is_repeated = caller.replace(Caller::AccessKey(value)).is_some(),
                "anonymous" => is_repeated = caller.replace(Caller::Anonymous).is_some(),
                "action" => is_repeated = action.replace(value).is_some(),
                "account" => {
                    account = AccountId::parse(&value).ok_or("the account ID must be 12 digits")?
                }
                "region" => region = Region::parse(&value).ok_or("invalid region name")?,
                "queue" => {
                    QueueName::parse(&value).map_err(|_| "invalid queue name")?;
                    queue = Some(value);
                }
                "topic" => topic = Some(value),
                _ => keys.push((condition_key(&parameter)?, value)),
            }
            if is_repeated {
                return Err("specify only one caller and one action".to_owned());
            }
        }
        let caller = caller.ok_or(
            "specify a caller with one of the parameters `user`, `role`, `access-key` or \
             `anonymous`",
        )?;
        let (action, name) = action_and_name(&action.ok_or("specify an action")?, queue, topic)?;
        Ok(ExplainQuery {
            caller,
            account,
            region,
            action,
            name,
            keys,
        })
    }
}

fn condition_key(parameter: &str) -> Result<String, String> {
    match parameter.strip_prefix("set.") {
        None => Err(format!("unknown parameter {parameter}")),
        Some(key) if key.contains(':') => Ok(key.to_lowercase()),
        Some(key) => Err(format!(
            "a condition key must have a service prefix, such as aws:{key}"
        )),
    }
}

/// Parses the action, and returns it along with the name of the queue or topic that it applies to.
///
/// An action without a service prefix could belong to either SQS or SNS. If the request specifies a
/// topic, we try SNS first. Otherwise, we try SQS first.
fn action_and_name(
    action: &str,
    queue: Option<String>,
    topic: Option<String>,
) -> Result<(ExplainedAction, String), String> {
    let of_queues = ExplainedAction::parse_sqs(action).map(|it| (it, "queue", queue));
    let has_topic = topic.is_some();
    let of_topics = ExplainedAction::parse_sns(action).map(|it| (it, "topic", topic));
    let found = if has_topic {
        of_topics.or(of_queues)
    } else {
        of_queues.or(of_topics)
    };
    match found {
        Some((parsed, _, _)) if !parsed.needs_resource_name() => Ok((parsed, String::new())),
        Some((parsed, _, Some(name))) => Ok((parsed, name)),
        Some((_, kind, None)) => Err(format!("{action} requires a {kind}")),
        None => Err(format!(
            "{action} is not an action that SQS or SNS supports; valid SQS actions are {}",
            QUEUE_PERMISSIONS.join(", ")
        )),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn parse(query: &str) -> Result<ExplainQuery, String> {
        let pairs = query.split('&').map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            (name.to_owned(), value.to_owned())
        });
        ExplainQuery::parse(pairs.collect())
    }

    #[test]
    fn a_query_needs_one_caller_one_action_and_its_resource() {
        let query = parse("user=ana&action=sendmessagebatch&queue=orders").unwrap();
        let batch = ExplainedAction::parse_sqs("sqs:SendMessageBatch");
        assert_eq!((Some(query.action), &*query.name), (batch, "orders"));
        let list = parse("anonymous&action=sqs:ListQueues&queue=orders").unwrap();
        assert_eq!(list.name, "");
        let shared = parse("user=ana&action=AddPermission&topic=events").unwrap();
        assert_eq!(
            Some(shared.action),
            ExplainedAction::parse_sns("sns:AddPermission")
        );
        for (invalid, reason) in [
            ("action=SendMessage&queue=orders", "specify a caller"),
            ("user=ana&role=r&action=SendMessage&queue=q", "one caller"),
            ("user=ana&queue=orders", "specify an action"),
            ("user=ana&action=SendMessage", "requires a queue"),
            ("user=ana&action=Send&queue=orders", "sqs:ReceiveMessage"),
            (
                "user=ana&action=iam:CreateUser&queue=orders",
                "not an action",
            ),
            ("user=ana&action=Publish&queue=orders", "requires a topic"),
            (
                "anonymous&action=ListQueues&set.SourceIp=::1",
                "aws:SourceIp",
            ),
            ("anonymous&action=ListQueues&account=1", "12 digits"),
            (
                "anonymous&action=ListQueues&frobnicate=1",
                "unknown parameter",
            ),
        ] {
            let error = parse(invalid).unwrap_err();
            assert!(error.contains(reason), "{invalid}: {error}");
        }
    }
}
