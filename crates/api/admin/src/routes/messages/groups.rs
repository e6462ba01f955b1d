//! Collects one page of the message groups of a FIFO queue.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use squorum_admin_api::groups::{GroupsPage, LIMIT, LIMIT_DEFAULT, MessageGroup};
use squorum_management::Inspector;
use squorum_management::{GroupOverview, GroupPosition};
use squorum_types::service::QueueInfo;
use squorum_types::{QueueId, Region};
use tokio::time::Instant;

use super::token::Reader;
use super::{RequestError, invalid};

/// The time after which a page ends even if it is not full.
const SCAN_TIME_MAX: Duration = Duration::from_secs(2);
/// The first byte of a token. It differs from that of a token for messages.
const TOKEN_VERSION: u8 = b'g';

#[derive(Debug)]
pub(super) struct GroupsRequest {
    limit: usize,
    locked_only: bool,
    token: Option<(QueueId, GroupPosition)>,
}

impl GroupsRequest {
    /// Parses the query parameters. On failure, returns an error message that can be sent to the
    /// client.
    pub(super) fn parse(parameters: Vec<(String, String)>) -> Result<GroupsRequest, String> {
        let mut request = GroupsRequest {
            limit: LIMIT_DEFAULT,
            locked_only: false,
            token: None,
        };
        for (parameter, value) in parameters {
            match parameter.as_str() {
                "limit" => {
                    let limit = value.parse().ok().filter(|limit| LIMIT.contains(limit));
                    request.limit = limit.ok_or("limit must be a number from 1 to 1000")?;
                }
                "locked" => {
                    request.locked_only =
                        value.parse().map_err(|_| "locked must be true or false")?;
                }
                "token" => request.token = Some(decode(&value).ok_or("invalid pagination token")?),
                "region" => {
                    Region::parse(&value).ok_or("invalid region name")?;
                }
                _ => return Err(format!("unknown parameter {parameter}")),
            }
        }
        Ok(request)
    }

    pub(super) async fn read_page(
        self,
        inspector: &Inspector,
        queue: &QueueInfo,
    ) -> Result<GroupsPage, RequestError> {
        if !queue.attributes.is_fifo() {
            return Err(invalid("only a FIFO queue has message groups"));
        }
        let mut next = match self.token {
            None => Some(GroupPosition::default()),
            Some((owner, position)) if owner == queue.id => Some(position),
            Some(_) => return Err(invalid("the token was issued for a different queue")),
        };
        let (mut groups, deadline) = (Vec::new(), Instant::now() + SCAN_TIME_MAX);
        while groups.len() < self.limit
            && Instant::now() < deadline
            && let Some(position) = next.take()
        {
            let wanted = self.limit - groups.len();
            let page = inspector
                .message_groups(queue, position, self.locked_only, wanted)
                .await?;
            groups.extend(page.groups.into_iter().map(to_group));
            next = page.next;
        }
        Ok(GroupsPage {
            groups,
            next_token: next.map(|position| encode(queue.id, &position)),
        })
    }
}

fn to_group(group: GroupOverview) -> MessageGroup {
    MessageGroup {
        group_id: group.group_id,
        messages: group.messages,
        is_locked: group.locked_until.is_some(),
        locked_until_ms: group.locked_until.map(|at| at.0),
        head_message_id: group.head_id.map(|id| id.to_string()),
        head_receive_count: group.head_receive_count,
        head_sent_at_ms: group.head_sent_at.0,
    }
}

fn encode(queue: QueueId, position: &GroupPosition) -> String {
    let mut bytes = vec![TOKEN_VERSION];
    bytes.extend(queue.0.to_be_bytes());
    bytes.extend(position.partition.to_be_bytes());
    bytes.extend(position.group_id.as_bytes());
    BASE64.encode(bytes)
}

fn decode(text: &str) -> Option<(QueueId, GroupPosition)> {
    let bytes = BASE64.decode(text).ok()?;
    let mut rest = Reader(bytes.strip_prefix(&[TOKEN_VERSION])?);
    let queue = QueueId(u64::from_be_bytes(rest.take()?));
    let position = GroupPosition {
        partition: u16::from_be_bytes(rest.take()?),
        group_id: String::from_utf8(rest.0.to_vec()).ok()?,
    };
    Some((queue, position))
}
