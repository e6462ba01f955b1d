//! `squorum scrub`: verifies the data on every member, and shows what is damaged.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use squorum_admin_api::scrub::{
    DamagedMessage, NodeScrub, ScrubOverview, ScrubStarted, ScrubStatus, ScrubStep,
};
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, complain, count, print_result, render};
use squorum_client::signals::exit_with_advice;
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};
use squorum_types::Timestamp;

use crate::backoff::retry;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub struct ScrubArguments {
    /// Show the progress until every running member has finished, and exit with status 1 if damage remains or a member did not respond
    #[arg(long)]
    wait: bool,

    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: Option<ScrubCommand>,
}

#[derive(Debug, Subcommand)]
enum ScrubCommand {
    /// Show each member's last pass and list the damaged messages, without starting a pass
    Status,
}

pub(crate) fn run(arguments: &ScrubArguments) -> ExitCode {
    let result = arguments.run();
    let has_failed = result.as_ref().is_ok_and(|(_, is_clean)| !is_clean);
    match print_result(result.map(|(text, _)| text)) {
        _ if has_failed => ExitCode::FAILURE,
        code => code,
    }
}

impl ScrubArguments {
    /// Returns the output, and `false` if a pass has left something for the operator to do.
    fn run(&self) -> Result<(String, bool), RequestError> {
        let output = self.format.output;
        let show = |it: &ScrubOverview| output.choose(it, || render(it, describe));
        if let Some(ScrubCommand::Status) = self.command {
            if self.wait {
                let reason = "--wait starts a pass, so it cannot be combined with `status`";
                return Err(RequestError::Other(reason.to_owned()));
            }
            return Ok((
                show(&self.connection.admin()?.get("/scrub", TIMEOUT)?)?,
                true,
            ));
        }
        let started: ScrubStarted =
            self.connection
                .admin()?
                .post("/scrub", &ScrubStep::Start, TIMEOUT)?;
        if !self.wait {
            let text =
                "Started a scrub on every member. `squorum scrub status` shows its progress.";
            return Ok((output.choose(&started, || text.to_owned())?, true));
        }
        let overview = self.wait_for(started.pass)?;
        Ok((show(&overview)?, is_clean(&overview)))
    }

    fn wait_for(&self, pass: u64) -> Result<ScrubOverview, RequestError> {
        exit_with_advice(
            "the scrub continues in the cluster; `squorum scrub status` shows its progress",
        )?;
        let mut reported_at = Instant::now();
        loop {
            std::thread::sleep(POLL_INTERVAL);
            let overview: ScrubOverview =
                retry(|| self.connection.admin()?.get("/scrub", TIMEOUT))?;
            let is_busy = |it: &&NodeScrub| it.scrub.iter().any(|it| it.completed_pass < pass);
            let busy = Vec::from_iter(overview.nodes.iter().filter(is_busy).cloned());
            if busy.is_empty() {
                return Ok(overview);
            }
            if reported_at.elapsed() >= PROGRESS_INTERVAL {
                reported_at = Instant::now();
                complain(render(&busy, |busy| progress(busy)));
            }
        }
    }
}

fn progress(nodes: &[NodeScrub]) -> String {
    let percent = |node: &NodeScrub| node.scrub.as_ref().and_then(|it| it.percent).unwrap_or(0);
    let nodes = nodes
        .iter()
        .map(|it| format!("{} {}%", it.name, percent(it)));
    format!("Scrubbing: {}.", Vec::from_iter(nodes).join(", "))
}

fn is_clean(overview: &ScrubOverview) -> bool {
    let is_intact = |it: &ScrubStatus| it.store_damage.is_none() && it.damaged_segments == 0;
    let mut nodes = overview.nodes.iter();
    overview.damaged_messages.is_empty() && nodes.all(|it| it.scrub.as_ref().is_some_and(is_intact))
}

pub(crate) fn time(at_ms: u64) -> String {
    Timestamp(at_ms).iso_8601()
}

fn describe(overview: &ScrubOverview) -> String {
    let mut nodes = Vec::from_iter(&overview.nodes);
    nodes.sort_by_key(|node| (node.name.len(), &node.name));
    let mut rows = table::plain(&["NODE", "STATE", "LAST PASS", "REPAIRED", "DAMAGED"]);
    let mut notes = String::new();
    for NodeScrub { name, scrub, .. } in nodes {
        let Some(scrub) = scrub else {
            rows.add_row([name, "UNREACHABLE", "-", "-", "-"]);
            notes += &format!("Node {name} did not respond, so its data was not verified.\n");
            continue;
        };
        rows.add_row([
            name.clone(),
            scrub
                .percent
                .map_or("idle".to_owned(), |it| format!("scrubbing ({it}%)")),
            scrub.completed_at_ms.map_or("never".to_owned(), time),
            scrub.repaired_messages.to_string(),
            scrub.damaged_messages.to_string(),
        ]);
        if let Some(damage) = &scrub.store_damage {
            notes +=
                &format!("Node {name} is damaged: {damage}. Run `squorum status` for advice.\n");
        } else if scrub.damaged_segments > 0 {
            notes +=
                &format!("The log of node {name} is damaged. Run `squorum status` for advice.\n");
        }
    }
    if is_clean(overview) {
        notes += "No data is known to be damaged.\n";
    }
    let messages = describe_messages(&overview.damaged_messages, overview.is_partial);
    format!("{}\n{notes}{messages}", table::text(&rows))
}

fn describe_messages(messages: &[DamagedMessage], is_partial: bool) -> String {
    if messages.is_empty() {
        return String::new();
    }
    let mut rows = table::plain(&["QUEUE", "MESSAGE ID", "GROUP", "SENT", "OTHER COPIES"]);
    for message in messages {
        let transfer = if message.is_in_transfer {
            " (leaving)"
        } else {
            ""
        };
        rows.add_row([
            format!("{}{transfer}", message.queue_arn),
            message.message_id.clone(),
            message.group_id.clone().unwrap_or("-".to_owned()),
            time(message.sent_at_ms),
            if message.is_lost { "none" } else { "unknown" }.to_owned(),
        ]);
    }
    let advice = match messages.iter().all(|it| it.is_lost) {
        true => "Delete each of them with `squorum message delete QUEUE ID --include-in-flight`.",
        false => {
            "Do not delete a message whose other copies are unknown. Start any members that are down."
        }
    };
    format!(
        "No intact copy has been found of {}{}:\n\n{}\n{advice}",
        if is_partial { "at least " } else { "" },
        count(messages.len(), "message"),
        table::text(&rows),
    )
}
