//! Lists the message groups of a FIFO partition.

use prost::Message;
use squorum_proto::queue::GroupRow;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::{PartitionId, ShardId};

use super::reader::Reader;
use super::{PeekBounds, PeekedRow};
use crate::keys::{GenerationKeys, ORDINARY_LANE, Table};
use crate::rows::corrupt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeekedGroup {
    pub group_id: String,
    pub messages: u64,
    /// The group's first message.
    pub head: PeekedRow,
    /// Whether the first message is in flight or waits for its retry.
    pub is_locked: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeekedGroups {
    pub groups: Vec<PeekedGroup>,
    /// The group ID at which the next page starts, or `None` if there are no more groups.
    pub next: Option<String>,
}

/// Returns a page of message groups, sorted by ID and starting at `from`. The bounds apply to the
/// groups and to their first messages.
pub fn peek_groups<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
    from: &str,
    locked_only: bool,
    bounds: PeekBounds,
) -> Result<PeekedGroups, StoreError> {
    let mut page = PeekedGroups::default();
    let reader = Reader::open(view, shard, partition)?;
    let Some(reader) = reader.filter(|it| !locked_only || it.row.in_flight + it.row.waiting > 0)
    else {
        return Ok(page);
    };
    let (start, table) = (
        reader.keys.message_group(from),
        reader.keys.table(Table::Group),
    );
    let mut cursor = view.scan(&start..&table.end)?;
    let (mut rows, mut bytes) = (0, 0);
    while let Some((key, row)) = cursor.next()? {
        let group_id = key.get(GenerationKeys::PREFIX_BYTES..).unwrap_or_default();
        let group_id = str::from_utf8(group_id).map_err(|_| corrupt("malformed group key"))?;
        if page.groups.len() >= bounds.messages || rows >= bounds.rows || bytes >= bounds.bytes {
            page.next = Some(group_id.to_owned());
            break;
        }
        rows += 1;
        let group = GroupRow::decode(row).map_err(|_| corrupt("malformed group row"))?;
        // A group that has a position is waiting to be served, so it cannot be locked.
        if locked_only && group.position != 0 {
            continue;
        }
        let key = reader.keys.message(ORDINARY_LANE, group.head_seq);
        let head = view.get(&key)?;
        let head = head.ok_or_else(|| corrupt("the head of a message group is missing"))?;
        bytes += head.len();
        let head = reader.describe(reader.place_of(&key)?, head)?;
        let is_locked = head.visible_at.is_some() && group.head_seq < reader.row.mature_seq;
        if !locked_only || is_locked {
            page.groups.push(PeekedGroup {
                group_id: group_id.to_owned(),
                messages: group.count,
                head,
                is_locked,
            });
        }
    }
    Ok(page)
}
