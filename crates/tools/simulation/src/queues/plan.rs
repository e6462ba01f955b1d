//! Derives the configuration of a run from its seed.

use std::time::Duration;

use squorum_types::{DeduplicationScope, QueueAttributes, Random};

use super::copies::CopyPlan;
use super::layout::Layout;
use super::push::PushPlan;
use crate::history::{QueueNumber, QueuePlan};
use crate::oracle::OracleOptions;
use crate::world::{self, Planned};

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) layout: Layout,
    pub(super) queues: Vec<QueuePlan>,
    pub(super) producers: u64,
    pub(super) consumers: u64,
    /// Maximum time that a producer pauses between sends.
    pub(super) send_pause_ms_max: u64,
    pub(super) checkpoint_interval: Duration,
    /// Number of log bytes to retain after a checkpoint, across all Raft groups. Most runs use
    /// zero, which forces lagging members to catch up from a snapshot.
    pub(super) log_bytes_kept: u64,
    /// Duration of the phase in which faults are injected.
    pub(super) fault_phase_ms: u64,
    has_clock_steps: bool,
    /// Whether the cluster is bootstrapped with the previous version.
    pub(super) starts_with_old_version: bool,
    /// Whether the queues and the FIFO topic compute their shards from their IDs, like those that
    /// were created before their cluster had a replication factor.
    pub(super) has_computed_shards: bool,
    /// Maximum number of disk losses in the run.
    disk_losses: u64,
    has_copy: bool,
    /// The event source mappings and the HTTP subscription, if the run has them.
    pub(super) push: Option<PushPlan>,
    /// The bytes that one command may move between queues, if the limit is not the default.
    pub(super) moved_bytes_max: Option<usize>,
}

/// A planned disk loss. It is postponed while another member is still recovering.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DiskLoss {
    pub(super) at_ms: u64,
    pub(super) node: usize,
    pub(super) down_ms: u64,
}

/// The range of visibility timeouts, both for queue defaults and for individual receives.
pub(super) const VISIBILITY_TIMEOUT_SECONDS: std::ops::RangeInclusive<u64> = 1..=4;

impl Plan {
    pub(super) fn new(random: &mut Random) -> Plan {
        let mut queues = vec![queue(random, "standard", None)];
        queues.push(queue(
            random,
            "ordered.fifo",
            Some(DeduplicationScope::Queue),
        ));
        if random.once_in(2) {
            let scope = DeduplicationScope::MessageGroup;
            queues.push(queue(random, "grouped.fifo", Some(scope)));
        }
        for source in 0..queues.len() {
            if random.once_in(2) {
                let dead = dead_letters_of(random, source, &mut queues[source]);
                queues.push(dead);
            }
        }
        let mut plan = Plan {
            layout: Layout::THREE_NODES,
            queues,
            producers: 2 + random.below(3),
            consumers: 3 + random.below(4),
            send_pause_ms_max: 80 << random.below(4),
            checkpoint_interval: Duration::from_millis(300 + random.below(3_000)),
            log_bytes_kept: match random.below(4) {
                0 => 128 << 10,
                _ => 0,
            },
            fault_phase_ms: world::fault_phase_ms(random),
            has_clock_steps: random.once_in(2),
            disk_losses: random.below(4).saturating_sub(1),
            starts_with_old_version: random.once_in(2),
            has_computed_shards: false,
            has_copy: random.once_in(2),
            push: None,
            moved_bytes_max: None,
        };
        plan.has_computed_shards = plan.starts_with_old_version;
        // A run does not combine an upgrade with push delivery, which keeps it short.
        if !plan.starts_with_old_version && !random.once_in(3) {
            plan.push = Some(PushPlan::new(random));
        }
        plan
    }

    pub(super) fn faults(&self, random: &mut Random, begin_ms: u64, end_ms: u64) -> Vec<Planned> {
        let mut faults = world::plan(random, self.layout.machines, begin_ms, end_ms);
        if !self.has_clock_steps {
            faults.retain(|planned| !matches!(planned.fault, world::Fault::ClockStep { .. }));
        }
        faults
    }

    pub(super) fn disk_losses(
        &self,
        random: &mut Random,
        begin_ms: u64,
        end_ms: u64,
    ) -> Vec<DiskLoss> {
        let mut losses: Vec<_> = (0..self.disk_losses)
            .map(|_| DiskLoss {
                at_ms: begin_ms + random.below(end_ms - begin_ms),
                node: random.below(self.layout.machines as u64) as usize,
                down_ms: random.below(1_000),
            })
            .collect();
        losses.sort_by_key(|loss| loss.at_ms);
        losses
    }

    /// Decides whether to copy a node's disks during this run, and when.
    ///
    /// The copy is taken early, so that it has time to become stale.
    pub(super) fn copy(&self, random: &mut Random, begin_ms: u64) -> Option<CopyPlan> {
        self.has_copy.then(|| CopyPlan {
            at_ms: begin_ms + random.below(1_000),
            node: random.below(self.layout.bootstrap_nodes as u64) as usize,
        })
    }

    pub(super) fn visibility_timeout_ms_max(&self) -> u64 {
        VISIBILITY_TIMEOUT_SECONDS.end() * 1_000
    }

    pub(super) fn rules(&self) -> OracleOptions {
        let options = OracleOptions::WITH_CLOCK_STEPS;
        OracleOptions {
            has_low_move_limit: self.moved_bytes_max.is_some(),
            counts_unconfirmed_receives: self.starts_with_old_version,
            clock_skew_ms: if self.has_clock_steps {
                options.clock_skew_ms
            } else {
                20
            },
            visibility_timeout_ms_max: self.visibility_timeout_ms_max(),
            redriven_queue: self
                .moved_queue()
                .and_then(|queue| self.queues[queue].source),
            ..options
        }
    }

    /// Returns the dead-letter queue whose messages are moved back to its source.
    pub(super) fn moved_queue(&self) -> Option<usize> {
        let mut queues = self.queues.iter();
        queues.position(|queue| queue.source.is_some() && !queue.attributes.is_fifo())
    }
}

fn queue(random: &mut Random, name: &str, scope: Option<DeduplicationScope>) -> QueuePlan {
    let mut attributes = match scope {
        Some(_) => QueueAttributes::fifo(),
        None => QueueAttributes::standard(),
    };
    if let (Some(fifo), Some(scope)) = (&mut attributes.fifo, scope) {
        fifo.deduplication_scope = scope;
    }
    attributes.visibility_timeout_seconds = visibility_timeout_seconds(random);
    QueuePlan::new(name, attributes)
}

/// Creates the configuration of a dead-letter queue, and adds a redrive policy with a low receive
/// limit to its source queue.
fn dead_letters_of(random: &mut Random, number: QueueNumber, source: &mut QueuePlan) -> QueuePlan {
    let scope = source.attributes.fifo.as_ref();
    let scope = scope.map(|fifo| fifo.deduplication_scope);
    let mut dead = queue(random, &format!("dead-{}", source.name), scope);
    source.redrive_to(number, &mut dead, 1 + random.below(2) as u32);
    dead
}

pub(super) fn visibility_timeout_seconds(random: &mut Random) -> u32 {
    let (min, max) = VISIBILITY_TIMEOUT_SECONDS.into_inner();
    (min + random.below(max - min + 1)) as u32
}
