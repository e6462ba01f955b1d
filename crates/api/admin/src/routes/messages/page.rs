//! Collects one page of peeked messages from the partitions of a queue.

use squorum_admin_api::messages::{MessagesPage, UndecryptableMessage};
use squorum_management::{Inspector, MessageAddress, TextSearch};
use squorum_types::service::{
    PeekFilter, PeekPosition, PeekedMessage, QueueInfo, ServiceError, UnreadableMessage,
};
use tokio::time::Instant;

use super::RequestError;
use super::convert::to_message;
use super::position::Position;
use super::request::PeekRequest;

/// Limits on the work done for one page. When any of them or the request's time limit is reached,
/// the handler returns the messages found so far and a token for the next page.
const SCANNED_MAX: usize = 50_000;
const UNREADABLE_MAX: usize = 1_000;
const RESPONSE_BYTES_MAX: usize = 2 << 20;

pub(super) async fn read(
    inspector: &Inspector,
    queue: &QueueInfo,
    request: &PeekRequest,
) -> Result<MessagesPage, RequestError> {
    let filter = PeekFilter {
        state: request.state,
        id: request.id,
        id_start: request.id_start.clone(),
        body: request.filter.body.clone(),
        search: request.filter.search.clone(),
    };
    let mut position = request.start(queue)?;
    let mut builder = PageBuilder {
        request,
        queue,
        search: filter.search.as_deref().map(TextSearch::new),
        page: MessagesPage::default(),
        bytes: 0,
        mismatches: 0,
    };
    let deadline = Instant::now() + request.time_limit;
    let next = loop {
        let page = inspector
            .peek(queue, filter.clone(), position, builder.batch_size())
            .await?;
        // No other message has the same ID, so there is no need to search further.
        let is_found = filter.id.is_some() && page.messages.len() + page.unreadable.len() > 0;
        builder.page.scanned += page.scanned;
        let rest = builder.add(&page.messages)?;
        builder.add_unreadable(page.unreadable, rest);
        if rest.is_some() {
            break rest;
        }
        let Some(next) = page.next.filter(|_| !is_found) else {
            break None;
        };
        position = next;
        if builder.is_full() || Instant::now() >= deadline {
            break Some(next);
        }
    };
    builder.page.next_token = next.map(|position| request.token_for(queue, position));
    Ok(builder.page)
}

fn encode_position(queue: &QueueInfo, position: PeekPosition) -> Option<String> {
    let (partition, seq) = (position.partition, position.place?.seq);
    Some(Position::new(queue, MessageAddress { partition, seq }).encode())
}

/// Accumulates the messages of one response page.
struct PageBuilder<'a> {
    request: &'a PeekRequest,
    queue: &'a QueueInfo,
    search: Option<TextSearch>,
    page: MessagesPage,
    bytes: usize,
    /// Number of messages that were fetched from a leader but did not match the filter.
    mismatches: usize,
}

impl PageBuilder<'_> {
    fn is_full(&self) -> bool {
        self.page.messages.len() >= self.request.limit
            || self.page.unreadable.len() >= UNREADABLE_MAX
            || self.bytes >= RESPONSE_BYTES_MAX
            || self.page.scanned >= SCANNED_MAX
    }

    /// Returns the number of messages to fetch next. The batches grow while messages fail to match,
    /// so that a long search needs few round trips.
    fn batch_size(&self) -> usize {
        self.request.limit - self.page.messages.len() + self.mismatches
    }

    /// Adds entries to the page for the messages that could not be decrypted.
    ///
    /// If the page is already full, `rest` is the position at which the next page starts. Messages
    /// at or after that position are skipped, because the next page will report them.
    fn add_unreadable(&mut self, messages: Vec<UnreadableMessage>, rest: Option<PeekPosition>) {
        let messages = messages.into_iter();
        let before = messages.filter(|it| rest.is_none_or(|rest| it.position.place < rest.place));
        self.page
            .unreadable
            .extend(before.map(|message| UndecryptableMessage {
                message_id: message.id.map(|id| id.to_string()),
                reason: message.reason,
                position: encode_position(self.queue, message.position),
            }));
    }

    /// Adds the messages that match the filter. If the page fills up, returns the position of the
    /// first message that did not fit.
    fn add(&mut self, messages: &[PeekedMessage]) -> Result<Option<PeekPosition>, ServiceError> {
        for (index, message) in messages.iter().enumerate() {
            let has_capacity =
                self.page.messages.len() < self.request.limit && self.bytes < RESPONSE_BYTES_MAX;
            if !has_capacity {
                // The next page counts the remaining messages.
                self.page.scanned = self.page.scanned.saturating_sub(messages.len() - index);
                return Ok(Some(message.position));
            }
            self.mismatches += usize::from(!self.add_if_matching(message)?);
        }
        Ok(None)
    }

    fn add_if_matching(&mut self, message: &PeekedMessage) -> Result<bool, ServiceError> {
        let filter = &self.request.filter;
        let is_found =
            (self.search.as_ref()).is_none_or(|it| it.matches(message.id, &message.body));
        if !is_found || !filter.matches_body(message) || !filter.matches_cause(message) {
            return Ok(false);
        }
        let mut converted = to_message(message).map_err(|error| ServiceError::Internal {
            reason: error.to_string(),
        })?;
        if !filter.matches_attributes(&converted) {
            return Ok(false);
        }
        converted.position = encode_position(self.queue, message.position);
        self.bytes += message.body.len() + message.attributes.len();
        self.page.messages.push(converted);
        Ok(true)
    }
}
