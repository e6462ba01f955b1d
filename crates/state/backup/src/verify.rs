//! Checks that the rows of a backup are consistent.

use bytes::Bytes;
use squorum_proto::backup::{ChunkReference, Manifest};
use squorum_queue::backup::Recount;
use squorum_types::{GroupId, ShardId};

use crate::{FormatError, Outline, Skeleton, chunk, manifest};

/// Checks a backup one chunk at a time. Its memory use does not depend on the number of messages.
#[derive(Debug)]
pub struct Verifier<'a> {
    manifest: &'a Manifest,
    skeleton: Skeleton,
    recounts: Vec<Recount>,
    /// The last row that was added. Rows must arrive in ascending order.
    last: (GroupId, Bytes),
}

impl<'a> Verifier<'a> {
    pub fn new(manifest: &'a Manifest) -> Result<Verifier<'a>, FormatError> {
        manifest::check_feature_level(manifest)?;
        let shards = (0..)
            .map(ShardId)
            .take(manifest.groups.len().saturating_sub(1));
        Ok(Verifier {
            manifest,
            skeleton: Skeleton::default(),
            recounts: shards.map(Recount::new).collect(),
            last: (GroupId::META, Bytes::new()),
        })
    }

    /// Adds the next of the [manifest's chunks](manifest::chunks). The caller must have checked its
    /// digest.
    pub fn add(
        &mut self,
        group: GroupId,
        reference: &ChunkReference,
        contents: Bytes,
    ) -> Result<(), FormatError> {
        if Skeleton::needs(group, reference) {
            self.skeleton.add(group, contents.clone())?;
        }
        for row in chunk::decode(contents)? {
            if let Some(shard) = group.shard() {
                self.recounts[usize::from(shard.0)].add(&row)?;
            }
            let position = (group, row.key);
            if position <= self.last {
                return Err(invalid(format!("the rows of {group} are out of order")));
            }
            self.last = position;
        }
        Ok(())
    }

    /// Opens the rows with the state machines, and checks that the groups agree with each other and
    /// with the manifest.
    pub fn finish(self) -> Result<Outline, FormatError> {
        let outline = self.skeleton.outline()?;
        if outline.shards.len() != self.recounts.len() {
            return Err(invalid("a shard is missing".to_owned()));
        }
        for (recount, summary) in self.recounts.iter().zip(&outline.shards) {
            recount.check(summary)?;
        }
        if outline.queue_counts() != self.manifest.queues {
            return Err(invalid("the queues differ from the manifest".to_owned()));
        }
        check_partitions(&outline)?;
        check_transfers(&outline)?;
        Ok(outline)
    }
}

/// Checks that every message is in a shard in which the restored cluster will look for it.
fn check_partitions(outline: &Outline) -> Result<(), FormatError> {
    for (shard, summary) in outline.shards() {
        for (id, row) in &summary.partitions {
            let Some(queue) = outline.queues.get(&id.queue) else {
                continue;
            };
            let listed = queue.info.partition(id.index, outline.cluster.shard_count);
            let has_messages = row.visible + row.in_flight + row.delayed > 0;
            if has_messages && listed.map(|it| it.shard) != Some(shard) {
                return Err(invalid(format!(
                    "shard {} holds partition {} of {}, which the metadata does not place there",
                    shard.0,
                    id.index,
                    queue.info.arn()
                )));
            }
        }
    }
    Ok(())
}

/// Checks that the transfer that each shard expects next is one that its source can supply.
fn check_transfers(outline: &Outline) -> Result<(), FormatError> {
    for (source, sender) in outline.shards() {
        for (target, receiver) in outline.shards() {
            let (pending, expected) = (sender.outbox(target), receiver.expected_from(source));
            // After a recovery, the next transfer makes the target skip the missing numbers.
            let may_skip = sender.is_recovered || receiver.is_recovered;
            if expected > pending.end || (expected < pending.start && !may_skip) {
                return Err(invalid(format!(
                    "shard {} expects transfer {expected} from shard {}, whose outbox holds the \
                     numbers {pending:?}",
                    target.0, source.0
                )));
            }
        }
    }
    Ok(())
}

fn invalid(reason: String) -> FormatError {
    FormatError::Invalid(reason)
}
