//! Combines the catalog, the message counts, the members' reports and the inspections into an
//! overview.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use squorum_host::Node;
use squorum_node::error::{failed_read, internal};
use squorum_node::traffic;
use squorum_proto::decode_shards;
use squorum_proto::gateway::ReadOverviewResponse;
use squorum_proto::push::JobReport;
use squorum_schedules::GroupArn;
use squorum_types::service::ServiceError;
use squorum_types::{NodeId, QueueId, Timestamp};
use tokio::time::Instant;

use super::catalog::{Catalog, Redrive};
use super::diagnosis::{Evidence, WAIT_MAX, diagnose};
use super::inspection::Inspections;
use super::members::Members;
use super::reports::Responses;
use super::shard_totals::{LastKnown, ShardTotals};
use super::{
    Backlogs, FEW_QUEUES, Freshness, ObservedSymptom, QueueOverview, QueuesOverview, Subscribers,
    metadata_version,
};

/// The time for which a subscription without a backlog is reported after its last failure.
const RECENT_FAILURE_MS: u64 = 5 * 60 * 1000;

/// The start time of each current problem, keyed by queue and `ObservedSymptom::onset_number`.
pub(super) type Onsets = HashMap<(QueueId, u32), Timestamp>;

/// The state that is carried from one overview to the next.
#[derive(Debug, Default)]
pub(super) struct Collector {
    pub(super) members: Members,
    pub(super) onsets: Onsets,
    catalog: Catalog,
    pub(super) inspections: Inspections,
    pub(super) last_known: LastKnown,
    /// The time at which each failing job was first reported. An idle job has no other start time.
    job_onsets: BTreeMap<String, u64>,
    previous: Timestamp,
    first: Option<Timestamp>,
}

impl Collector {
    pub(super) fn collect(
        &mut self,
        node: &Node,
        started_at: Instant,
        responses: Responses,
        totals: ShardTotals,
        freshness: Freshness,
    ) -> Result<QueuesOverview, ServiceError> {
        let silent = responses.iter().filter(|(_, report)| report.is_none());
        let unresponsive = silent.map(|(node, _)| *node).collect();
        self.members.update(responses, started_at);
        self.update_catalog(node, freshness)?;
        let (now, messages) = (node.meta.wall(), totals.messages);
        let first = *self.first.get_or_insert(now);
        let failing_jobs = self.failing_jobs(&messages, now);
        let mappings = failing_jobs.iter().filter(|job| !job.queue_arn.is_empty());
        let mappings = BTreeMap::from_iter(mappings.map(|job| (QueueId(job.queue), job)));
        let stalls = self.members.stalled_moves();
        let stalls = BTreeMap::from_iter(stalls.map(|it| (QueueId(it.queue), it)));

        let mut onsets = Onsets::with_capacity(self.onsets.len());
        let queues = self.catalog.entries.iter().map(|entry| {
            let id = entry.queue.id;
            let dead_letters = match entry.redrive {
                Redrive::Works { target, .. } => messages.get(&target).map_or(0, |it| it.visible),
                _ => 0,
            };
            let messages = messages.get(&id).copied().unwrap_or_default();
            let (traffic, inspection) = (
                self.members.traffic(id, started_at),
                self.inspections.get(id),
            );
            let mut problems = diagnose(&Evidence {
                entry,
                messages: &messages,
                traffic: &traffic,
                unfinished: inspection.map_or(&[], |it| &it.unfinished),
                processing_time: inspection.map_or(WAIT_MAX, |it| it.processing_time),
                expired: totals.expiries.get(&id).copied(),
                dead_letters,
                failing_mapping: mappings.get(&id).copied(),
                stalled_move: stalls.get(&id).copied(),
                previous: self.previous,
                first,
                now,
            });
            carry_onsets(id, &mut problems, &self.onsets, &mut onsets);
            QueueOverview {
                queue: Arc::clone(&entry.queue),
                messages,
                traffic,
                is_dead_letter_queue: entry.is_dead_letter_queue,
                inactive_tags: entry.inactive_tags.clone(),
                problems,
            }
        });
        let queues = queues.collect();
        (self.onsets, self.previous) = (onsets, now);
        Ok(QueuesOverview {
            queues,
            failing_jobs,
            drops: self.members.drops(),
            unresponsive,
            uncounted_shards: totals.uncounted,
            backlogs: Arc::new(messages),
            at: now,
            started_at,
            metadata_version: self.catalog.version,
            subscribers: Arc::clone(&self.catalog.subscribers),
        })
    }

    /// Builds an overview from a recorder's conclusions and the local catalog.
    pub(super) fn adopt(
        &mut self,
        node: &Node,
        started_at: Instant,
        recorded: ReadOverviewResponse,
        freshness: Freshness,
    ) -> Result<QueuesOverview, ServiceError> {
        self.update_catalog(node, freshness)?;
        let (mut backlogs, mut problems) = (Backlogs::new(), HashMap::<_, Vec<_>>::new());
        for backlog in &recorded.backlogs {
            backlogs
                .entry(QueueId(backlog.queue))
                .or_default()
                .add(backlog);
        }
        for problem in recorded.problems {
            let of_queue = problems.entry(QueueId(problem.queue)).or_default();
            of_queue.extend(ObservedSymptom::decode(problem));
        }
        let mut traffic: HashMap<_, _> = recorded
            .traffic
            .into_iter()
            .map(traffic::from_proto)
            .collect();
        let queues = self.catalog.entries.iter().map(|entry| QueueOverview {
            queue: Arc::clone(&entry.queue),
            messages: backlogs.get(&entry.queue.id).copied().unwrap_or_default(),
            traffic: traffic.remove(&entry.queue.id).unwrap_or_default(),
            is_dead_letter_queue: entry.is_dead_letter_queue,
            inactive_tags: entry.inactive_tags.clone(),
            problems: problems.remove(&entry.queue.id).unwrap_or_default(),
        });
        Ok(QueuesOverview {
            queues: queues.collect(),
            failing_jobs: recorded.failing_jobs,
            drops: recorded.drops,
            unresponsive: recorded.unresponsive.into_iter().map(NodeId).collect(),
            uncounted_shards: decode_shards(&recorded.uncounted_shards).unwrap_or_default(),
            backlogs: Arc::new(backlogs),
            at: Timestamp(recorded.at_ms),
            started_at,
            metadata_version: self.catalog.version,
            subscribers: Arc::clone(&self.catalog.subscribers),
        })
    }

    fn update_catalog(&mut self, node: &Node, freshness: Freshness) -> Result<(), ServiceError> {
        let version = metadata_version(node);
        // A client can be told about its change shortly before the version advances.
        let is_exact = freshness == Freshness::Current && self.catalog.entries.len() <= FEW_QUEUES;
        if is_exact || version != self.catalog.version {
            let mut subscribers = Arc::clone(&self.catalog.subscribers);
            let revision = node.records.revision();
            if subscribers.revision != revision {
                let read = Subscribers::read(&*node.records, revision);
                subscribers = Arc::new(read.map_err(|error| internal(&error.to_string()))?);
            }
            let read = Catalog::read(&node.store, version, subscribers);
            self.catalog = read.map_err(failed_read)?;
            self.members.retain(&self.catalog.ids);
        }
        Ok(())
    }

    /// Returns the jobs that have a problem. A job keeps its failures until a call succeeds, so they
    /// count only while messages are waiting, or while a subscription turns them into dead letters.
    /// The runner of a schedule group forgets old failures itself, so those always count.
    fn failing_jobs(&mut self, messages: &Backlogs, now: Timestamp) -> Vec<JobReport> {
        let has_messages = |job: &JobReport| {
            messages
                .get(&QueueId(job.queue))
                .is_some_and(|it| it.total() > 0)
        };
        let is_dead_lettering = |job: &JobReport| {
            (self.catalog.subscribers.dead_letter_queues).contains_key(&job.id)
                && now.ms_since(Timestamp(job.last_error_at_ms)) < RECENT_FAILURE_MS
        };
        let is_current = |job: &JobReport| {
            has_messages(job) || is_dead_lettering(job) || GroupArn::parse(&job.id).is_some()
        };
        let jobs = self.members.failing_jobs();
        let jobs = jobs.filter(|job| !job.idle_reason.is_empty() || is_current(job));
        let mut jobs = Vec::from_iter(jobs.cloned());
        jobs.sort_by(|one, other| one.id.cmp(&other.id));
        jobs.dedup_by(|one, other| one.id == other.id);
        for job in &mut jobs {
            let starts = [
                Some(job.failing_since_ms),
                self.job_onsets.get(&job.id).copied(),
            ];
            let starts = starts.into_iter().flatten().filter(|at| *at > 0);
            job.failing_since_ms = starts.min().unwrap_or(now.0);
        }
        self.job_onsets = jobs
            .iter()
            .map(|job| (job.id.clone(), job.failing_since_ms))
            .collect();
        jobs
    }
}

/// Gives the problems that were already known their earlier start times, and records all start times.
fn carry_onsets(
    queue: QueueId,
    problems: &mut [ObservedSymptom],
    known: &Onsets,
    next: &mut Onsets,
) {
    for diagnosis in problems {
        if let Some(number) = diagnosis.onset_number() {
            diagnosis.since = *known.get(&(queue, number)).unwrap_or(&diagnosis.since);
            next.insert((queue, number), diagnosis.since);
        }
    }
}
