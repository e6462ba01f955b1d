use clap::Args;

use super::grant::{GrantedAction, QueuePattern, policy};
use super::iam::{Iam, IamError, text};
use super::{Output, new_key, remove};

/// Of the policy that `--allow` makes.
const POLICY: &str = "queues";

#[derive(Debug, Args)]
pub(super) struct AddArguments {
    /// The user's name
    name: String,

    /// What he may do with queues: ReceiveMessage,DeleteMessage for example, or * for everything. Without it he may
    /// do nothing until a policy allows it
    #[arg(
        long,
        value_name = "ACTION,…",
        value_delimiter = ',',
        requires = "queue"
    )]
    allow: Vec<GrantedAction>,

    /// Which queues, by name: orders, orders-* or *
    #[arg(long, value_name = "PATTERN", requires = "allow")]
    queue: Option<QueuePattern>,

    /// How to show the key
    #[arg(short, long, value_enum, default_value = "text")]
    output: Output,
}

pub(super) fn add(iam: &Iam, arguments: &AddArguments) -> Result<(), IamError> {
    let name = arguments.name.as_str();
    let created = iam.call("CreateUser", &[("UserName", name)])?;
    complete(iam, arguments, &created["User"]).inspect_err(|_| {
        // Half a user would be in the way of the next try. What went wrong first is what counts.
        let _ = remove::remove(iam, name);
    })
}

fn complete(iam: &Iam, arguments: &AddArguments, user: &serde_json::Value) -> Result<(), IamError> {
    if let Some(pattern) = &arguments.queue {
        let arn = text(user, "Arn")?;
        let account = arn.split(':').nth(4).unwrap_or_default();
        let document = policy(&arguments.allow, pattern, account).to_string();
        let parameters = [
            ("UserName", arguments.name.as_str()),
            ("PolicyName", POLICY),
            ("PolicyDocument", &document),
        ];
        iam.call("PutUserPolicy", &parameters)?;
    }
    new_key::create(iam, &arguments.name, arguments.output)
}
