//! `squorum secure`: creates the root access keys and enables authentication.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use squorum_admin_api::access::{
    AccessReport, AccessStep, Authentication, DeniedRequest, RootKeys,
};
use squorum_client::admin::AdminClient;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{
    Output, OutputArguments, complain, count, json_pretty, make_private, print_result, render,
};
use squorum_client::{RequestError, table};
use squorum_types::AccountId;

use crate::new_profile::{ProfileNames, comment, print, section};
use crate::node_names::NodeNames;

/// The request timeout for this command. It is longer than the default, because the node has to
/// create a key for every account that has queues.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of denied requests in the text output. The JSON output includes all of them.
const ROWS_MAX: usize = 20;

const AFTER_HELP: &str = "\
Run this command on a node, as a user that can read the node's data directory. Access to that directory proves
that you own the cluster. New keys are printed once, in the format of ~/.aws/credentials. If you redirect them to
a file, the command makes that file private.

To enable authentication without interrupting existing clients:
  1. Run `squorum secure --prepare` to create the root access keys.
  2. Give each client an access key.
  3. Run `squorum secure --check` to find clients that would still be denied.
  4. Run `squorum secure` to enable authentication.

On a new cluster, you can run `squorum secure` alone to create the keys and enable authentication in one step.
If existing subscriptions or schedules lack policies or roles, the command offers to add them. It does not
enable authentication while a subscription, a schedule or a mapping would stop, unless you add --no-grant.";

const PREPARED: &str = "\
The root access keys exist, but authentication is not enabled yet. Give each client an access key, and
run `squorum secure --check` to find clients that would still be denied. Then run `squorum secure` to
enable authentication.
";
const ENABLED: &str = "\
Authentication is enabled. The cluster now verifies request signatures and enforces your policies.
To encrypt messages and secrets on disk, the cluster also needs --master-key-file. `squorum status`
reports whether it is missing.
";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct SecureArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    /// Create the root access keys without enabling authentication
    #[arg(long, conflicts_with_all = ["check", "new_root_key"])]
    prepare: bool,

    /// List the clients and deliveries that authentication would block, any policies that allow
    /// public access, and the queues and topics that invoke functions
    #[arg(long, conflicts_with = "new_root_key")]
    check: bool,

    /// Create another root access key; if the account already has two, ask to delete the older one
    #[arg(long)]
    new_root_key: bool,

    /// Account for which to create the root access key
    #[arg(long, requires = "new_root_key", value_name = "ID", default_value = AccountId::DEFAULT)]
    account: String,

    /// Enable authentication without adding policies or roles, although deliveries will stop
    #[arg(long, conflicts_with_all = ["check", "prepare", "new_root_key"])]
    no_grant: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,

    #[command(flatten)]
    format: OutputArguments,
}

pub(crate) fn run(arguments: &SecureArguments) -> ExitCode {
    print_result(secure(arguments))
}

fn secure(arguments: &SecureArguments) -> Result<String, RequestError> {
    let admin = arguments.connection.admin()?.as_owner()?;
    let output = arguments.format.output;
    if arguments.check {
        return check(&admin, output);
    }
    make_private()?;
    let should_enable = !arguments.prepare && !arguments.new_root_key;
    let should_grant = should_enable && offer_grants(arguments, &admin)?;
    if arguments.new_root_key {
        let (account, connection) = (&arguments.account, &arguments.connection);
        arguments.confirm.ask(connection, "yes", || {
            let report: AccessReport = admin.get("/access", TIMEOUT)?;
            let ids = report.root_key_ids.get(account).filter(|it| it.len() > 1);
            Ok(ids.map(|it| format!("delete the root access key {} of account {account}", it[0])))
        })?;
    }
    let step = match arguments.new_root_key {
        true => AccessStep::NewRootKey {
            account: arguments.account.clone(),
        },
        false => AccessStep::Prepare,
    };
    let keys: RootKeys = admin.post("/access", &step, TIMEOUT)?;
    // Print the keys before enabling authentication. If we did it the other way around and printing
    // failed, the user would be locked out of the cluster.
    let text = format_keys(&keys, output)?;
    if !text.is_empty() {
        print(&text).map_err(|error| {
            RequestError::Other(format!(
                "cannot write the new root access keys to standard output: {error}; the \
                 keys cannot be shown again, so create another one with `squorum secure \
                 --new-root-key`"
            ))
        })?;
    } else {
        complain(
            "The cluster already has root access keys, so none is printed. If you have lost them, \
             run `squorum secure --new-root-key`.",
        );
    }
    if should_grant {
        grant(&admin).map_err(|error| {
            RequestError::Other(format!(
                "authentication was not enabled; correct the following and run the command again, \
                 or add --no-grant to let these deliveries stop: {error}"
            ))
        })?;
    }
    if should_enable {
        admin.post::<RootKeys>("/access", &AccessStep::Enable, TIMEOUT)?;
        // Authentication has been enabled at this point, so don't fail the command if we can't
        // fetch the report.
        let report = admin.get("/access", TIMEOUT);
        let denied = report.map(|report| denied_deliveries(&report));
        if let Some(text) = denied.ok().filter(|text| !text.is_empty()) {
            complain(format!("squorum: warning: {}", text.trim()));
        }
    }
    if output == Output::Text && !arguments.new_root_key {
        // Ignore write errors. The note is not essential, and the reader may have closed the pipe
        // as soon as it had the keys.
        let _ = print(&comment(if should_enable { ENABLED } else { PREPARED }));
    }
    Ok(String::new())
}

/// Asks what to do about the deliveries that would stop. Returns `true` if they are to be granted.
fn offer_grants(arguments: &SecureArguments, admin: &AdminClient) -> Result<bool, RequestError> {
    if arguments.no_grant && arguments.confirm.yes {
        return Ok(false);
    }
    let it: AccessReport = admin.get("/access", TIMEOUT)?;
    let total =
        it.denied_subscriptions.len() + it.denied_schedules.len() + it.denied_mappings.len();
    if total == 0 || it.authentication == Authentication::Enabled {
        return Ok(false);
    }
    if arguments.format.output == Output::Text {
        complain(denied_deliveries(&it).trim());
    }
    let effect = if arguments.no_grant {
        "stop"
    } else {
        "add policies and roles for"
    };
    let paths = count(total, "delivery path");
    let loss = format!("{effect} the {paths} that `squorum secure --check` lists as denied");
    (arguments.confirm).ask(&arguments.connection, "yes", || Ok(Some(loss)))?;
    Ok(!arguments.no_grant)
}

/// Adds the missing policies and roles, and fails if a delivery is still denied.
fn grant(admin: &AdminClient) -> Result<(), RequestError> {
    admin.post::<RootKeys>("/access", &AccessStep::Grant, TIMEOUT)?;
    match denied_deliveries(&admin.get("/access", TIMEOUT)?).trim_end() {
        "" => Ok(()),
        remaining => Err(RequestError::other(remaining)),
    }
}

/// Formats the keys as JSON or as a valid AWS credentials file.
fn format_keys(keys: &RootKeys, output: Output) -> Result<String, RequestError> {
    if output == Output::Json {
        return json_pretty(keys).map_err(RequestError::other);
    }
    let mut text = String::new();
    let mut names = ProfileNames::from_standard_output();
    for key in &keys.root_keys {
        let profile = match key.account.as_str() {
            AccountId::DEFAULT => "default",
            account => account,
        };
        let profile = names.reserve(profile);
        text += &section(&profile, &key.access_key_id, &key.secret_access_key);
        text += &format!("aws_account_id = {}\n", key.account);
    }
    if !text.is_empty() {
        text += &comment("These root access keys are shown only once. Store them in a safe place.");
    }
    Ok(text)
}

fn check(admin: &AdminClient, output: Output) -> Result<String, RequestError> {
    let report: AccessReport = admin.get("/access", TIMEOUT)?;
    if output == Output::Json {
        return json_pretty(&report).map_err(RequestError::other);
    }
    Ok(render(&report, |report| {
        let mut text = denied_requests(report)
            + &public_policies(report)
            + &denied_deliveries(report)
            + &triggers(report);
        if !report.unreachable_nodes.is_empty() {
            let nodes = NodeNames::fetch(admin).list(&report.unreachable_nodes);
            text += &format!(
                "\nSome nodes did not respond, so this report does not include their \
                 requests. Unreachable nodes: {nodes}\n"
            );
        }
        text
    }))
}

fn denied_requests(report: &AccessReport) -> String {
    let mode = match report.authentication {
        Authentication::Disabled => {
            return "Authentication is disabled. No access keys exist yet, so every client would be denied.\n\
                    Run `squorum secure --prepare` to create the root access keys.\n"
                .to_owned();
        }
        Authentication::Prepared => "Authentication is prepared but not enabled.",
        Authentication::Enabled => "Authentication is enabled.",
    };
    match &report.denials[..] {
        [] => format!(
            "{mode}\nAll requests accepted since the keys were created would also be \
             allowed with authentication enabled.\n"
        ),
        denials => format!(
            "{mode}\n\nThese requests were accepted, but would be denied with authentication enabled:\n{}",
            denials_table(denials)
        ),
    }
}

fn denials_table(denials: &[DeniedRequest]) -> String {
    let mut rows = table::plain(&["ACCESS KEY", "SOURCE ADDRESS", "REQUESTS", "REASON"]);
    for denial in denials.iter().take(ROWS_MAX) {
        let count = denial.count.to_string();
        rows.add_row([
            &denial.access_key_id,
            &denial.source_address,
            &count,
            &denial.reason,
        ]);
    }
    let mut text = table::text(&rows);
    if let omitted @ 1.. = denials.len().saturating_sub(ROWS_MAX) {
        text += &format!(" ... and {omitted} more. Use `-o json` to list all of them.\n");
    }
    text
}

fn public_policies(report: &AccessReport) -> String {
    let mut text = String::new();
    for (statements, callers) in [
        (
            &report.public_policies,
            "everyone, including anonymous callers",
        ),
        (
            &report.conditional_policies,
            "any caller that meets their conditions",
        ),
    ] {
        if !statements.is_empty() {
            text += &format!("\nThese queue policy statements grant access to {callers}:\n");
        }
        for entry in statements {
            text += &format!("  {}: {}\n", entry.queue, entry.statement);
        }
    }
    if !report.public_topic_policies.is_empty() {
        text += "\nThese topic policy statements grant access to every account in the cluster:\n";
    }
    for entry in &report.public_topic_policies {
        text += &format!("  {}: {}\n", entry.topic, entry.statement);
    }
    text
}

fn denied_deliveries(report: &AccessReport) -> String {
    render(report, |report| {
        let topics = report.denied_subscriptions.iter().map(|it| {
            let reason =
                "The queue's policy does not allow the topic to send, or has a Deny that applies.";
            format!("  {} to {}\n    {reason}\n", it.topic, it.queue)
        });
        let schedules = report.denied_schedules.iter();
        let schedules =
            schedules.map(|it| format!("  {} to {}\n    {}\n", it.schedule, it.target, it.reason));
        let mappings = report.denied_mappings.iter();
        let mappings =
            mappings.map(|(uuid, reason)| format!("  the mapping {uuid}\n    {reason}\n"));
        let text = String::from_iter(topics.chain(schedules).chain(mappings));
        if text.is_empty() {
            return text;
        }
        format!("\nThese deliveries are denied while authentication is enabled:\n{text}")
    })
}

fn triggers(report: &AccessReport) -> String {
    if report.triggers.is_empty() {
        return String::new();
    }
    let mut rows = table::plain(&["QUEUE OR TOPIC", "FUNCTION", "ID"]);
    for trigger in report.triggers.iter().take(ROWS_MAX) {
        rows.add_row([&trigger.source, &trigger.function, &trigger.id]);
    }
    let mut text = table::text(&rows);
    if let omitted @ 1.. = report.triggers.len().saturating_sub(ROWS_MAX) {
        text += &format!(" ... and {omitted} more. Use `-o json` to list all of them.\n");
    }
    format!(
        "\nThese event source mappings and subscriptions keep invoking functions while authentication is enabled:\n\
         {text}\
         Any that were created before authentication was enabled have never been authorized. Delete those that\n\
         you do not recognize.\n"
    )
}
