//! The parameters of `GET /policy/explain`.

use squorum_aws::ExplainedAction;
use squorum_policy::QUEUE_PERMISSIONS;
use squorum_types::{AccountId, QueueName, Region};

#[derive(Debug)]
pub(super) struct Question {
    pub(super) who: Who,
    pub(super) account: AccountId,
    pub(super) region: Region,
    pub(super) action: ExplainedAction,
    /// The name of the queue or topic. It is empty if the action applies to the whole account.
    pub(super) name: String,
    /// Condition keys with lower-case names.
    pub(super) keys: Vec<(String, String)>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Who {
    User(String),
    Role(String),
    AccessKey(String),
    Anonymous,
}

impl Question {
    /// The error is a message for the user.
    pub(super) fn parse(parameters: Vec<(String, String)>) -> Result<Question, String> {
        let (mut who, mut action, mut queue, mut topic) = (None, None, None, None);
        let (mut account, mut region, mut keys) =
            (AccountId::default(), Region::default(), Vec::new());
        for (parameter, value) in parameters {
            let mut is_repeated = false;
            match parameter.as_str() {
                "user" => is_repeated = who.replace(Who::User(value)).is_some(),
                "role" => is_repeated = who.replace(Who::Role(value)).is_some(),
                "access-key" => is_repeated = who.replace(Who::AccessKey(value)).is_some(),
                "anonymous" => is_repeated = who.replace(Who::Anonymous).is_some(),
                "action" => is_repeated = action.replace(value).is_some(),
                "account" => {
                    account = AccountId::parse(&value).ok_or("an account has 12 digits")?
                }
                "region" => region = Region::parse(&value).ok_or("no region has this name")?,
                "queue" => {
                    QueueName::parse(&value).map_err(|_| "no queue can have this name")?;
                    queue = Some(value);
                }
                "topic" => topic = Some(value),
                _ => keys.push((condition_key(&parameter)?, value)),
            }
            if is_repeated {
                return Err("one question is about one caller and one action".to_owned());
            }
        }
        let who = who.ok_or("name a user, a role or an access key, or ask for anonymous")?;
        let (action, name) = action_and_name(&action.ok_or("name an action")?, queue, topic)?;
        Ok(Question {
            who,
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
        None => Err(format!("there is no parameter {parameter}")),
        Some(key) if key.contains(':') => Ok(key.to_lowercase()),
        Some(key) => Err(format!(
            "keys of conditions have a prefix, such as aws:{key}"
        )),
    }
}

/// An action without a prefix belongs to SNS if a topic is named or if SQS has no such action.
fn action_and_name(
    action: &str,
    queue: Option<String>,
    topic: Option<String>,
) -> Result<(ExplainedAction, String), String> {
    let of_queues = ExplainedAction::of_queues(action).map(|it| (it, "queue", queue));
    let names_topic = topic.is_some();
    let of_topics = ExplainedAction::of_topics(action).map(|it| (it, "topic", topic));
    let found = if names_topic {
        of_topics.or(of_queues)
    } else {
        of_queues.or(of_topics)
    };
    match found {
        Some((parsed, _, _)) if !parsed.needs_name() => Ok((parsed, String::new())),
        Some((parsed, _, Some(name))) => Ok((parsed, name)),
        Some((_, kind, None)) => Err(format!("{action} needs a {kind}")),
        None => Err(format!(
            "{action} is not an action of SQS or SNS; the actions on queues are: {}",
            QUEUE_PERMISSIONS.join(", ")
        )),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn parse(query: &str) -> Result<Question, String> {
        let pairs = query.split('&').map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            (name.to_owned(), value.to_owned())
        });
        Question::parse(pairs.collect())
    }

    #[test]
    fn a_question_names_one_caller_one_action_and_its_queue() {
        let question = parse("user=ana&action=sendmessagebatch&queue=orders").unwrap();
        let batch = ExplainedAction::of_queues("sqs:SendMessageBatch");
        assert_eq!((Some(question.action), &*question.name), (batch, "orders"));
        let list = parse("anonymous&action=sqs:ListQueues&queue=orders").unwrap();
        assert_eq!(list.name, "");
        let shared = parse("user=ana&action=AddPermission&topic=events").unwrap();
        assert_eq!(
            Some(shared.action),
            ExplainedAction::of_topics("sns:AddPermission")
        );
        for (wrong, reason) in [
            ("action=SendMessage&queue=orders", "name a user"),
            ("user=ana&role=r&action=SendMessage&queue=q", "one caller"),
            ("user=ana&queue=orders", "name an action"),
            ("user=ana&action=SendMessage", "needs a queue"),
            ("user=ana&action=Send&queue=orders", "sqs:ReceiveMessage"),
            (
                "user=ana&action=iam:CreateUser&queue=orders",
                "not an action",
            ),
            ("user=ana&action=Publish&queue=orders", "needs a topic"),
            (
                "anonymous&action=ListQueues&set.SourceIp=::1",
                "aws:SourceIp",
            ),
            ("anonymous&action=ListQueues&account=1", "12 digits"),
            ("anonymous&action=ListQueues&frobnicate=1", "no parameter"),
        ] {
            let error = parse(wrong).unwrap_err();
            assert!(error.contains(reason), "{wrong}: {error}");
        }
    }
}
