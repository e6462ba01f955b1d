//! Salvages a log that has lost synced data. See `Options::accept_loss`.

use super::find::DirectoryScan;
use super::replay::Replay;
use crate::error::OpenError;
use crate::format::marker::Marker;
use crate::options::Options;

/// Recovers as much of the log as possible, from the oldest readable segment up to the first gap.
/// If the marker file is newer than the recovered records, the votes are taken from the marker so
/// that no vote is ever rolled back.
pub(super) fn accept(
    found: &DirectoryScan,
    marker: &Marker,
    options: &Options,
    error: &OpenError,
) -> Result<Replay, OpenError> {
    tracing::error!(%error, "the write-ahead log has lost data that was already synced to disk; continuing with \
         the remaining records");
    let mut replay = Replay::new(options);
    replay.has_loss = true;
    let mut segments = found.segments.iter();
    for segment in segments.by_ref() {
        if !replay.segments.is_empty() && !replay.continues(segment) {
            if replay.has_head {
                replay.lost.push(segment.header.number);
                break;
            }
            // The earlier segments contained nothing usable, so the recovered log starts at this
            // segment.
            mark_all_lost(&mut replay);
        }
        replay.read(segment, None)?;
    }
    replay
        .lost
        .extend(segments.map(|segment| segment.header.number));
    replay.lost.extend(&found.without_header);
    if !replay.has_head {
        mark_all_lost(&mut replay);
    }
    replay.drop_uncovered();
    if replay.sequence < marker.sequence || !replay.has_head {
        for (group, vote) in &marker.votes {
            replay.groups.entry(*group).or_default().vote = Some(vote.clone());
        }
    }
    Ok(replay)
}

/// Marks all segments read so far as lost, because none of them were usable.
fn mark_all_lost(replay: &mut Replay) {
    let unreadable = replay.segments.drain(..);
    replay.lost.extend(unreadable.map(|segment| segment.number));
}
