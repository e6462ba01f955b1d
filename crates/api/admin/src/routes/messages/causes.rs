//! Groups dead letters by their cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use squorum_admin_api::causes::{self as api, CauseGroup, CausesPage};
use squorum_management::{DeadLetterSource, ManagedNode};
use squorum_types::cause::CauseKind;
use squorum_types::service::{MessageState, PeekedMessage, QueueInfo};
use tokio::time::Instant;
use twox_hash::XxHash3_64;

use super::RequestError;
use super::pattern::pattern;
use super::request::PeekRequest;
use super::subscriptions::find_subscriptions;

const GROUPS_MAX: usize = 200;
/// Number of messages to read at a time. Each can start a group.
const BATCH_SIZE: usize = 500;
const ID_DIGITS: usize = 10;

pub(super) async fn read(
    node: &ManagedNode,
    queue: &QueueInfo,
    request: &PeekRequest,
) -> Result<CausesPage, RequestError> {
    let (mut page, mut groups) = (CausesPage::default(), BTreeMap::new());
    let (mut next, deadline) = (
        Some(request.start(queue)?),
        Instant::now() + request.time_limit,
    );
    while let Some(position) = next {
        let peek = node
            .inspector
            .peek(queue, MessageState::Visible, position, BATCH_SIZE);
        let peeked = peek.await?;
        page.scanned += peeked.messages.len() + peeked.unreadable.len();
        page.unreadable += peeked.unreadable.len();
        for message in &peeked.messages {
            let group = groups.entry(group_id(message));
            let group = group.or_insert_with_key(|id| (new_group(id, message), source_of(message)));
            add(&mut group.0, message);
        }
        next = peeked.next;
        if groups.len() >= GROUPS_MAX || Instant::now() >= deadline {
            break;
        }
    }
    let sources = groups.values().filter_map(|(_, source)| source.as_ref());
    let subscriptions = find_subscriptions(node, queue, sources.collect()).await?;
    for (mut group, source) in groups.into_values() {
        group.source = source.and_then(|source| match source {
            DeadLetterSource::Queue(arn) => Some(arn.to_string()),
            DeadLetterSource::Subscription(id) => Some(subscriptions.get(&id)?.arn.clone()),
        });
        page.causes.push(group);
    }
    page.causes.sort_by_key(|group| Reverse(group.count));
    page.next_token = next.map(|position| request.token_for(queue, position));
    Ok(page)
}

pub(super) fn to_cause(message: &PeekedMessage) -> Option<api::Cause> {
    message.cause.as_ref().map(|cause| api::Cause {
        id: group_id(message),
        kind: kind_of(message),
        pattern: pattern(&cause.text),
        text: cause.text.clone(),
        failed_at: cause.at.0,
    })
}

/// Returns the ID of the group that a message belongs to. Every node of a release computes the same one.
pub(super) fn group_id(message: &PeekedMessage) -> String {
    let source = match source_of(message) {
        Some(DeadLetterSource::Queue(arn)) => arn.to_string(),
        Some(DeadLetterSource::Subscription(id)) => hex::encode(id),
        None => String::new(),
    };
    let text = message.cause.as_ref().map_or("", |cause| &cause.text);
    let key = [kind_of(message).text(), &source, &pattern(text)].join("\n");
    let mut id = hex::encode(XxHash3_64::oneshot(key.as_bytes()).to_be_bytes());
    id.truncate(ID_DIGITS);
    id
}

pub(super) fn is_group_id(text: &str) -> bool {
    text.len() == ID_DIGITS
        && text
            .bytes()
            .all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f'))
}

fn source_of(message: &PeekedMessage) -> Option<DeadLetterSource> {
    DeadLetterSource::new(&message.dead_letter_source, message.subscription)
}

fn kind_of(message: &PeekedMessage) -> api::CauseKind {
    match message.cause.as_ref().map(|cause| cause.kind) {
        Some(CauseKind::TimedOut) => api::CauseKind::TimedOut,
        Some(CauseKind::Returned) => api::CauseKind::Returned,
        Some(CauseKind::Error) => api::CauseKind::Error,
        Some(CauseKind::Rejected) => api::CauseKind::Rejected,
        None => api::CauseKind::Unknown,
    }
}

fn new_group(id: &str, message: &PeekedMessage) -> CauseGroup {
    CauseGroup {
        id: id.to_owned(),
        kind: kind_of(message),
        pattern: pattern(message.cause.as_ref().map_or("", |cause| &cause.text)),
        text: String::new(),
        source: None,
        count: 0,
        first_at_ms: None,
        last_at_ms: None,
    }
}

fn add(group: &mut CauseGroup, message: &PeekedMessage) {
    group.count += 1;
    if let Some(cause) = &message.cause {
        let at_ms = cause.at.0;
        group.first_at_ms = Some(group.first_at_ms.map_or(at_ms, |it| it.min(at_ms)));
        if group.last_at_ms < Some(at_ms) {
            (group.last_at_ms, group.text) = (Some(at_ms), cause.text.clone());
        }
    }
}
