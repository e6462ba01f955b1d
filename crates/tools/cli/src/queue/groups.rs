//! `squorum queue groups`: lists the message groups of a FIFO queue and their locks.

use clap::{Args, value_parser};
use squorum_admin_api::groups::{GroupsPage, LIMIT_DEFAULT, MessageGroup};
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, render};
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_client::{RequestError, table};
use squorum_types::Timestamp;

use super::duration::{duration, now};
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

/// Maximum number of pages to fetch. With `--locked`, most of them can be empty.
const PAGES_MAX: usize = 1_000;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  squorum queue groups orders.fifo --locked")]
pub(super) struct GroupsArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Show only the groups that wait for a message in flight
    #[arg(long)]
    locked: bool,

    /// Maximum number of groups to show, up to 1,000
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT as u16)]
    #[arg(value_parser = value_parser!(u16).range(1..=1_000))]
    limit: u16,

    /// Show the next page of results, using the token that was printed with the previous page
    #[arg(long)]
    token: Option<String>,
}

pub(super) fn run(
    admin: &AdminClient,
    arguments: &GroupsArguments,
    output: Output,
) -> Result<String, RequestError> {
    let page = arguments
        .queue
        .inspect(admin, |queue| fetch(admin, queue, arguments))?;
    output.choose(&page, || render(&page, |page| format(page, now())))
}

fn fetch(
    admin: &AdminClient,
    queue: &Resource,
    arguments: &GroupsArguments,
) -> Result<GroupsPage, RequestError> {
    let mut all = GroupsPage {
        groups: Vec::new(),
        next_token: arguments.token.clone(),
    };
    let wanted = usize::from(arguments.limit);
    for _ in 0..PAGES_MAX {
        let (limit, locked) = (wanted - all.groups.len(), arguments.locked);
        let mut path = format!("{}&limit={limit}&locked={locked}", queue.path("/groups"));
        if let Some(token) = &all.next_token {
            path += &format!("&token={}", percent_encode(token));
        }
        let page: GroupsPage = admin.get(&path, TIMEOUT)?;
        all.groups.extend(page.groups);
        all.next_token = page.next_token;
        if all.next_token.is_none() || all.groups.len() >= wanted {
            break;
        }
    }
    Ok(all)
}

fn format(page: &GroupsPage, now: Timestamp) -> String {
    let titles = [
        "GROUP",
        "MESSAGES",
        "LOCKED",
        "FIRST MESSAGE",
        "SENT",
        "RECEIVES",
    ];
    let mut table = table::plain(&titles);
    for group in &page.groups {
        table.add_row(row(group, now));
    }
    let mut text = match page.groups.is_empty() {
        true => "No groups found.\n".to_owned(),
        false => table::text(&table),
    };
    if let Some(token) = &page.next_token {
        text += &format!("To show the next page, add --token {token}\n");
    }
    text
}

fn row(group: &MessageGroup, now: Timestamp) -> [String; 6] {
    let lock = match (group.is_locked, group.locked_until_ms) {
        (false, _) => "-".to_owned(),
        (true, None) => "yes".to_owned(),
        (true, Some(until)) => format!("{} left", duration(Timestamp(until).ms_since(now))),
    };
    [
        group.group_id.clone(),
        group.messages.to_string(),
        lock,
        group.head_message_id.as_deref().unwrap_or("-").to_owned(),
        format!(
            "{} ago",
            duration(now.ms_since(Timestamp(group.head_sent_at_ms)))
        ),
        group.head_receive_count.to_string(),
    ]
}
