//! Finds the positions of messages by peeking.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::ops::ControlFlow;

use clap::Args;
use squorum_admin_api::messages::{LIMIT, Message, MessagesPage};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::complain;

use crate::filter::{ContentFilter, StateFilter};
use crate::message_id::IdPrefix;
use crate::pages::{self, stop_if};
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

/// Maximum number of messages that one command handles. Their positions are kept in memory.
const SELECTED_MAX: usize = 1_000_000;

#[derive(Debug, Args)]
pub(super) struct SelectArguments {
    #[command(flatten)]
    pub(super) queue: QueueNameArguments,

    /// IDs of the messages, or their first eight characters
    #[arg(value_name = "ID", required_unless_present_any = ["all", "cause"])]
    #[arg(conflicts_with_all = ["all", "state", "body", "search", "attributes", "cause"])]
    pub(super) ids: Vec<String>,

    /// Select all messages that match --state, --body, --search, --attribute and --cause, and ask
    /// for confirmation. --cause implies this flag.
    #[arg(long)]
    pub(super) all: bool,

    /// Select only messages in this state [default: in-flight for release, otherwise all]
    #[arg(long, value_enum)]
    pub(super) state: Option<StateFilter>,

    #[command(flatten)]
    pub(super) content: ContentFilter,

    #[command(flatten)]
    pub(super) confirm: ConfirmArguments,
}

#[derive(Debug, Default)]
pub(super) struct Selection {
    pub(super) messages: Vec<Selected>,
    /// The requested IDs that the queue does not contain.
    pub(super) missing: Vec<String>,
    /// The reason that further messages may match, if there is one.
    pub(super) incomplete: Option<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Selected {
    pub(super) id: String,
    pub(super) position: String,
    pub(super) group: Option<String>,
    sequence_number: Option<u128>,
}

enum Found {
    Readable(Box<Message>),
    /// The message can only be selected by its ID, because its content is unknown.
    Unreadable(Selected),
}

impl Selected {
    pub(super) fn of(message: &Message) -> Result<Selected, RequestError> {
        let position = message.position.clone();
        let number = message.attributes.get("SequenceNumber");
        Ok(Selected {
            id: message.message_id.clone(),
            position: position.ok_or_else(|| {
                RequestError::other("the node reported a message without its position")
            })?,
            group: message.attributes.get("MessageGroupId").cloned(),
            sequence_number: number.and_then(|it| it.parse().ok()),
        })
    }
}

pub(super) fn by_ids(
    admin: &AdminClient,
    queue: &Resource,
    ids: &[String],
) -> Result<Selection, RequestError> {
    let (mut wanted, missing) = complete_ids(admin, queue, ids)?;
    let mut messages = Vec::new();
    if wanted.is_empty() {
        return Ok(Selection {
            missing,
            ..Selection::default()
        });
    }
    let query = query_for(wanted.iter());
    let incomplete = scan(admin, queue, &query, |found| {
        let selected = match found {
            Found::Readable(message) => Selected::of(&message)?,
            Found::Unreadable(selected) => selected,
        };
        if wanted.remove(&selected.id) {
            messages.push(selected);
        }
        Ok(stop_if(wanted.is_empty()))
    })?;
    messages.sort_by_key(|it| it.sequence_number);
    Ok(Selection {
        messages,
        incomplete: incomplete.filter(|_| !wanted.is_empty()),
        missing: wanted.into_iter().chain(missing).collect(),
    })
}

/// Returns the message with this ID, including its body.
pub(super) fn one(
    admin: &AdminClient,
    queue: &Resource,
    id: &str,
) -> Result<Message, RequestError> {
    let missing = || RequestError::Other(format!("{queue} has no message with the ID {id}"));
    let (mut ids, _) = complete_ids(admin, queue, &[id.to_owned()])?;
    let (id, mut found) = (ids.pop_first().ok_or_else(missing)?, None);
    scan(admin, queue, &format!("&state=all&id={id}"), |message| {
        let Found::Readable(message) = message else {
            let reason =
                format!("message {id} cannot be read; `squorum queue peek` shows the reason");
            return Err(RequestError::Other(reason));
        };
        found = Some(*message);
        Ok(ControlFlow::Break(()))
    })?;
    found.ok_or_else(missing)
}

/// Returns the messages that match `state` and `content`, and for which `is_wanted` returns `true`.
pub(super) fn matching(
    admin: &AdminClient,
    queue: &Resource,
    state: StateFilter,
    content: &ContentFilter,
    is_wanted: impl Fn(&Message) -> bool,
) -> Result<Selection, RequestError> {
    let (mut messages, mut seen) = (Vec::new(), BTreeSet::new());
    let query = format!("&state={}{}", state.name(), content.query());
    let mut incomplete = scan(admin, queue, &query, |found| {
        let Found::Readable(message) = found else {
            return Ok(ControlFlow::Continue(()));
        };
        let selected = Selected::of(&message)?;
        // A message that changes its state during the scan can appear twice.
        if is_wanted(&message) && seen.insert(selected.position.clone()) {
            messages.push(selected);
        }
        Ok(stop_if(messages.len() >= SELECTED_MAX))
    })?;
    if messages.len() >= SELECTED_MAX {
        incomplete = Some(format!(
            "one command handles at most {SELECTED_MAX} messages; run it again"
        ));
    }
    if messages.is_empty() && content.cause.is_some() {
        complain(format!(
            "To list the causes and their IDs, run `squorum queue causes {queue}`."
        ));
    }
    // The messages of a FIFO group must be submitted in order, even across requests.
    messages.sort_by_key(|it| it.sequence_number);
    Ok(Selection {
        messages,
        missing: Vec::new(),
        incomplete,
    })
}

/// Returns the complete IDs that `texts` stand for, and the short IDs that match no message. A short ID
/// requires a search of the whole queue, because it must match only one message.
fn complete_ids(
    admin: &AdminClient,
    queue: &Resource,
    texts: &[String],
) -> Result<(BTreeSet<String>, Vec<String>), RequestError> {
    let (mut complete, mut short) = (BTreeSet::new(), BTreeMap::new());
    for text in texts {
        let id: IdPrefix = text.parse().map_err(RequestError::other)?;
        match id.complete() {
            Some(id) => drop(complete.insert(id.to_owned())),
            None => drop(short.insert(id, None::<String>)),
        }
    }
    if !short.is_empty() {
        scan(admin, queue, &query_for(short.keys()), |found| {
            let id = match found {
                Found::Readable(message) => message.message_id,
                Found::Unreadable(selected) => selected.id,
            };
            for (prefix, known) in short.iter_mut().filter(|(prefix, _)| prefix.matches(&id)) {
                if let Some(other) = known.replace(id.clone()).filter(|other| *other != id) {
                    return Err(RequestError::Other(format!(
                        "{prefix} is the start of both {other} and {id}; use the complete ID"
                    )));
                }
            }
            Ok(ControlFlow::Continue(()))
        })?;
    }
    complete.extend(short.values().flatten().cloned());
    short.retain(|_, found| found.is_none());
    Ok((complete, short.keys().map(ToString::to_string).collect()))
}

/// Returns a query whose result includes the messages with these complete or short IDs. The node can
/// search for only one ID.
fn query_for(mut ids: impl Iterator<Item = impl Display>) -> String {
    match (ids.next(), ids.next()) {
        (Some(id), None) => format!("&state=all&id={id}"),
        _ => "&state=all".to_owned(),
    }
}

/// Calls `visit` for each message that matches `query`. Returns the reason that the scan may have
/// missed messages, if there is one.
fn scan(
    admin: &AdminClient,
    queue: &Resource,
    query: &str,
    mut visit: impl FnMut(Found) -> Result<ControlFlow<()>, RequestError>,
) -> Result<Option<String>, RequestError> {
    let first = format!("{}{query}&limit={}", queue.path("/messages"), LIMIT.end());
    let result = pages::for_each(admin, &first, |page: MessagesPage| {
        let unreadable = page.unreadable.into_iter().filter_map(|it| {
            Some(Found::Unreadable(Selected {
                id: it.message_id?,
                position: it.position?,
                group: None,
                sequence_number: None,
            }))
        });
        let messages = page.messages.into_iter().map(Box::new).map(Found::Readable);
        for found in messages.chain(unreadable) {
            if visit(found)?.is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    });
    result.map_err(|error| queue.explain_scan_error(admin, error))
}
