//! `squorum user add`: creates a user with an access key and, optionally, a policy.

use clap::Args;
use squorum_client::aws::Element;
use squorum_client::output::{OutputArguments, complain};
use squorum_types::AccountId;

use super::grant::{GrantedAction, QueuePattern, backup_policy, on_call_policy, policy};
use super::requests::{Iam, IamError, text};
use super::{new_key, remove};

#[derive(Debug, Args)]
pub(super) struct AddArguments {
    /// Name of the user
    name: String,

    /// SQS actions to allow, such as ReceiveMessage,DeleteMessage, or * for all actions
    ///
    /// Without --allow, --on-call or --backup, the user has no permissions until a policy grants some.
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

    /// Allow the user to see everything except the contents of messages, and to change nothing
    #[arg(long)]
    on_call: bool,

    /// With --on-call, also allow the user to peek at messages
    #[arg(long, requires = "on_call")]
    read_messages: bool,

    /// Allow the user to take backups
    ///
    /// A backup contains the messages of all accounts. Without encryption at rest, it also reveals
    /// every secret access key, including those of the root users.
    #[arg(long)]
    backup: bool,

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
    let arn = text(user, "Arn")?;
    let account = arn.split(':').nth(4).unwrap_or_default();
    if (arguments.on_call || arguments.backup) && account != AccountId::DEFAULT {
        complain(format!(
            "warning: only a user of account {} can read the cluster's status or take backups",
            AccountId::DEFAULT
        ));
    }
    let queues = arguments.queue.as_ref();
    let policies = [
        queues.map(|pattern| ("queues", policy(&arguments.allow, pattern, account))),
        (arguments.on_call).then(|| ("on-call", on_call_policy(arguments.read_messages))),
        arguments.backup.then(|| ("backup", backup_policy())),
    ];
    for (name, document) in policies.into_iter().flatten() {
        let parameters = [
            ("UserName", arguments.name.as_str()),
            ("PolicyName", name),
            ("PolicyDocument", &document.to_string()),
        ];
        iam.call("PutUserPolicy", &parameters)?;
    }
    new_key::create(iam, &arguments.name, arguments.format.output)
}
