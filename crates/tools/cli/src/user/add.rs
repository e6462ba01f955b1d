//! `squorum user add`: creates a user with an access key and, optionally, a policy.

use clap::Args;
use squorum_client::aws::Element;
use squorum_client::output::OutputArguments;

use super::grant::{GrantedAction, QueuePattern, policy};
use super::requests::{Iam, IamError, text};
use super::{new_key, remove};

/// The name of the inline policy that `--allow` creates.
const POLICY_NAME: &str = "queues";

#[derive(Debug, Args)]
pub(super) struct AddArguments {
    /// Name of the user
    name: String,

    /// SQS actions to allow, such as ReceiveMessage,DeleteMessage, or * for all actions
    ///
    /// Without this option, the user has no permissions until a policy grants some.
    #[arg(
        long,
        value_name = "ACTION,...",
        value_delimiter = ',',
        requires = "queue"
    )]
    allow: Vec<GrantedAction>,

    /// Queue or pattern that --allow applies to, such as orders, orders-*, *, a URL or an ARN
    #[arg(long, value_name = "PATTERN", requires = "allow")]
    queue: Option<QueuePattern>,

    #[command(flatten)]
    format: OutputArguments,
}

pub(super) fn add(iam: &Iam, arguments: &AddArguments) -> Result<(), IamError> {
    let name = arguments.name.as_str();
    let created = iam.call("CreateUser", &[("UserName", name)])?;
    add_policy_and_key(iam, arguments, &created.into_child("User")).inspect_err(|_| {
        // Delete the partially created user so that the command can be retried. A failure here is
        // ignored because the original error is more useful.
        let _ = remove::remove(iam, name);
    })
}

fn add_policy_and_key(iam: &Iam, arguments: &AddArguments, user: &Element) -> Result<(), IamError> {
    if let Some(pattern) = &arguments.queue {
        let arn = text(user, "Arn")?;
        let account = arn.split(':').nth(4).unwrap_or_default();
        let document = policy(&arguments.allow, pattern, account).to_string();
        let parameters = [
            ("UserName", arguments.name.as_str()),
            ("PolicyName", POLICY_NAME),
            ("PolicyDocument", &document),
        ];
        iam.call("PutUserPolicy", &parameters)?;
    }
    new_key::create(iam, &arguments.name, arguments.format.output)
}
