//! `squorum user add`: creates a user with an access key and, optionally, a policy.

use std::time::Duration;

use clap::{ArgGroup, Args};
use squorum_admin_api::keys::KeyReport;
use squorum_client::RequestError;
use squorum_client::aws::Element;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, complain};
use squorum_client::reference::{Kind, Reference};
use squorum_types::AccountId;

use super::grant::{GrantedAction, backup_policy, on_call_policy, pattern, policy, roles_policy};
use super::requests::{Iam, IamError, text};
use super::{new_key, remove};

const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("resources").args(["queue", "topic", "schedule"]).multiple(true).requires("allow")))]
pub(super) struct AddArguments {
    /// Name of the user
    name: String,

    /// SQS, SNS or Scheduler actions to allow, such as ReceiveMessage,DeleteMessage, or * for all
    ///
    /// With *, the user can also list, show and peek at the matching resources with squorum. Without
    /// --allow, --on-call or --backup, the user has no permissions until a policy grants some.
    #[arg(
        long,
        value_name = "ACTION,...",
        value_delimiter = ',',
        requires = "resources"
    )]
    #[arg(value_parser = GrantedAction::parse)]
    allow: Vec<GrantedAction>,

    /// Queue or pattern that --allow applies to, such as orders-*, a URL or an ARN (can be repeated)
    #[arg(long, value_name = "PATTERN", value_parser = |it: &str| pattern(Kind::Queue, it))]
    queue: Vec<Reference>,

    /// Topic or pattern that --allow applies to (can be repeated)
    #[arg(long, value_name = "PATTERN", value_parser = |it: &str| pattern(Kind::Topic, it))]
    topic: Vec<Reference>,

    /// Schedule or pattern that --allow applies to, such as shop-* or GROUP/* (can be repeated)
    #[arg(long, value_name = "PATTERN", value_parser = |it: &str| pattern(Kind::Schedule, it))]
    schedule: Vec<Reference>,

    /// Role that the user may give to schedules, which is needed to create or change one (can be
    /// repeated)
    #[arg(long, value_name = "ROLE", requires = "schedule")]
    role: Vec<String>,

    /// Allow the user to see everything except messages and the secrets in URLs, and to change nothing
    #[arg(long)]
    on_call: bool,

    /// With --on-call, also allow the user to peek at messages
    #[arg(long, requires = "on_call")]
    read_messages: bool,

    /// Allow the user to take backups
    ///
    /// A backup contains the messages of all accounts. The cluster must have a master key, so that
    /// the user cannot read the secret access keys in a backup.
    #[arg(long)]
    backup: bool,

    /// With --backup, also allow backups without a master key, which reveal every secret access key,
    /// including those of the root users
    #[arg(long, requires = "backup")]
    read_secrets: bool,
}

impl AddArguments {
    /// Returns the kinds of resources that the options name, with their patterns.
    fn resources(&self) -> impl Iterator<Item = (Kind, &Vec<Reference>)> {
        let all = [
            (Kind::Queue, &self.queue),
            (Kind::Topic, &self.topic),
            (Kind::Schedule, &self.schedule),
        ];
        all.into_iter().filter(|(_, patterns)| !patterns.is_empty())
    }

    /// Rejects an action or a resource that would have no effect.
    fn check(&self, connection: &ConnectionArguments) -> Result<(), RequestError> {
        let pairs = |action: &GrantedAction, kind| action.on(kind).is_some();
        if !(self.allow.iter()).all(|action| self.resources().any(|it| pairs(action, it.0)))
            || !(self.resources()).all(|it| self.allow.iter().any(|action| pairs(action, it.0)))
        {
            return Err(RequestError::other(
                "--allow does not match the resources; SQS actions go with --queue, SNS actions \
                 with --topic, and Scheduler actions with --schedule",
            ));
        }
        (self.queue.iter()).try_for_each(|it| connection.check_reference(it))
    }
}

pub(super) fn add(
    iam: &Iam,
    connection: &ConnectionArguments,
    arguments: &AddArguments,
    output: Output,
) -> Result<(), IamError> {
    arguments.check(connection)?;
    if arguments.backup && !arguments.read_secrets {
        check_encryption(connection)?;
    }
    let name = arguments.name.as_str();
    let user = iam
        .call("CreateUser", &[("UserName", name)])?
        .into_child("User");
    let added =
        add_policies(iam, arguments, &user).and_then(|()| new_key::create(iam, name, output));
    added.inspect_err(|_| {
        // Delete the partially created user so that the command can be retried. A failure here is
        // ignored because the original error is more useful.
        let _ = remove::remove(iam, name);
    })
}

/// Fails if the cluster would refuse the backups of a user who may not read secrets.
fn check_encryption(connection: &ConnectionArguments) -> Result<(), RequestError> {
    let keys = connection
        .admin()
        .and_then(|it| it.get::<KeyReport>("/keys", TIMEOUT));
    let keys = keys.map_err(|error| {
        RequestError::Other(format!(
            "cannot check that a master key encrypts the secrets, which --backup requires: {error}"
        ))
    })?;
    if keys.master_key.is_none() || keys.secrets.iter().any(|it| it.master_key.is_none()) {
        return Err(RequestError::other(
            "this user's backups would reveal secret access keys, because no master key encrypts \
             them yet; give every node a master key with --master-key-file, or add --read-secrets \
             to grant the permission squorum:BackupSecrets",
        ));
    }
    Ok(())
}

fn add_policies(iam: &Iam, arguments: &AddArguments, user: &Element) -> Result<(), IamError> {
    let arn = text(user, "Arn")?;
    let account = arn.split(':').nth(4).unwrap_or_default();
    if (arguments.on_call || arguments.backup) && account != AccountId::DEFAULT {
        complain(format!(
            "warning: only a user of account {} can read the cluster's status or take backups",
            AccountId::DEFAULT
        ));
    }
    let granted = arguments.resources().map(|(kind, patterns)| {
        (
            format!("{kind}s"),
            policy(kind, &arguments.allow, patterns, account),
        )
    });
    let policies = [
        (!arguments.role.is_empty()).then(|| ("roles", roles_policy(&arguments.role, account))),
        (arguments.on_call).then(|| ("on-call", on_call_policy(arguments.read_messages))),
        arguments
            .backup
            .then(|| ("backup", backup_policy(arguments.read_secrets))),
    ];
    let policies = policies
        .into_iter()
        .flatten()
        .map(|(name, it)| (name.to_owned(), it));
    for (name, document) in granted.chain(policies) {
        let parameters = [
            ("UserName", arguments.name.as_str()),
            ("PolicyName", &name),
            ("PolicyDocument", &document.to_string()),
        ];
        iam.call("PutUserPolicy", &parameters)?;
    }
    Ok(())
}
