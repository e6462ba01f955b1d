//! Applies records during recovery and checks that every live entry was found.

use bytes::Bytes;
use squorum_types::GroupId;

use super::replay::Replay;
use crate::error::OpenError;
use crate::format::record::{FLAG_NOTHING_KEPT, Header, Kind};
use crate::format::tombstone;
use crate::group::GroupRecord;
use crate::index::Position;

impl Replay {
    pub(super) fn apply(
        &mut self,
        kind: Kind,
        header: &Header,
        mut payload: Bytes,
        offset: u64,
    ) -> Result<(), &'static str> {
        let group = GroupId(header.group);
        let record = self.groups.entry(group).or_default();
        match kind {
            Kind::Head => {}
            Kind::Vote => record.vote = Some(payload),
            Kind::Committed => record.committed = Some(header.id),
            Kind::Purge => {
                record.purge(header.id);
                self.positions.entry(group).or_default().purge(record.first);
            }
            Kind::Truncate => {
                let kept = (header.flags & FLAG_NOTHING_KEPT == 0).then_some(header.id);
                record.truncate_after(kept);
                self.truncate_after(group, kept.map(|kept| kept.index));
            }
            Kind::Forget => {
                record.forget(tombstone::take(&mut payload).map_err(|_| "malformed tombstone")?);
                self.truncate_after(group, None);
            }
            Kind::Append => {
                if !record.follows(header.id.index) {
                    return Err("there is a gap in the sequence of log entries");
                }
                record.append(header.id);
                self.index_entry(group, header.id.index, offset);
            }
        }
        Ok(())
    }

    fn index_entry(&mut self, group: GroupId, index: u64, offset: u64) {
        let segment = self
            .segments
            .last_mut()
            .expect("records are only applied while reading a segment");
        segment.append(group, index);
        if self.sampler.should_index(group, segment.number, offset) {
            let position = Position {
                index,
                segment: segment.number,
                offset,
            };
            self.positions.entry(group).or_default().push(position);
        }
    }

    pub(super) fn truncate_after(&mut self, group: GroupId, kept: Option<u64>) {
        self.segments
            .iter_mut()
            .for_each(|segment| segment.truncate_after(group, kept));
        self.positions
            .entry(group)
            .or_default()
            .truncate_after(kept);
        self.sampler.truncate(group);
    }

    /// Checks that the segments contain every live entry of `group` (recovery rule 3).
    pub(super) fn check_coverage(
        &self,
        group: GroupId,
        record: &GroupRecord,
    ) -> Result<(), OpenError> {
        let live = record.live();
        let mut next = live.start;
        for segment in &self.segments {
            if let Some((first, last)) = segment.entries.get(&group)
                && *first <= next
            {
                next = next.max(last + 1);
            }
        }
        if next >= live.end {
            return Ok(());
        }
        Err(OpenError::Corrupt {
            detail: format!(
                "entries {next} to {} of group {} are missing",
                live.end - 1,
                group.0
            ),
        })
    }

    /// Discards all entries of any group that is missing some of its live entries.
    pub(super) fn drop_uncovered(&mut self) {
        let all = self.groups.iter();
        let incomplete =
            all.filter(|(group, record)| self.check_coverage(**group, record).is_err());
        for group in incomplete.map(|(group, _)| *group).collect::<Vec<_>>() {
            self.groups.entry(group).or_default().truncate_after(None);
            self.segments
                .iter_mut()
                .for_each(|segment| segment.truncate_after(group, None));
            self.positions.remove(&group);
        }
    }
}
