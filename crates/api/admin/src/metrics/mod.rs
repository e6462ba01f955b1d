//! Encodes the node's metrics for `GET /metrics`.
//!
//! This module has no state. Each scrape reads the current values from the node, the SQS front end
//! and the kernel, so hot paths only need to increment atomic counters.

mod access;
mod backup;
mod by_queue;
mod by_topic;
mod certificate;
mod cloud_watch;
mod encoder;
mod encryption;
mod format;
mod groups;
mod limits;
mod log;
mod lost_lines;
mod placement;
mod problems;
mod process;
mod push;
mod queues;
mod requests;
mod schedules;
mod scrub;

use std::fmt;
use std::time::Duration;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, text};
use prometheus_client::registry::Registry;
use squorum_admin_api::problems::ResourceProblem;
use squorum_admin_api::status::TaskStatus;
use squorum_aws::{ActionCounts, TopicCounters};
use squorum_management::{Observation, PlacementObservation, QueueOverview};
use squorum_pipeline::RejectionCounts;

pub(crate) use self::certificate::CertificateMetrics;
use self::cloud_watch::CloudWatchNames;
use self::encoder::MetricsEncoder;
pub(crate) use self::format::Format;
pub(crate) use self::limits::LimitMetrics;
pub use self::lost_lines::LostLines;
pub(crate) use self::process::ProcessMetrics;

/// The values collected for one scrape.
#[derive(Debug)]
pub struct Scrape {
    pub version: &'static str,
    pub ready: bool,
    /// Process statistics, or `None` if `/proc` cannot be read.
    pub process: Option<ProcessMetrics>,
    /// The node's own metrics, or `None` while the node is starting.
    pub node: Option<Observation>,
    /// The state of the placement, or `None` while the node is starting.
    pub placement: Option<PlacementObservation>,
    pub requests: Option<Requests>,
    pub lost_lines: LostLines,
    /// The certificate presented to clients, or `None` if TLS is not configured for clients.
    pub certificate: Option<CertificateMetrics>,
    pub cluster_certificate: Option<CertificateMetrics>,
    pub audit_lost_lines: Option<u64>,
    /// The age of the last successful backup, or `None` if there has been none.
    pub backup_age: Option<Duration>,
    pub rejections: Option<RejectionCounts>,
    pub limits: Option<LimitMetrics>,
    pub problems: Vec<ResourceProblem>,
    pub tasks: Vec<TaskStatus>,
}

/// Connection and request metrics of the SQS port.
#[derive(Clone, Debug)]
pub struct Requests {
    pub connections: usize,
    pub connections_max: usize,
    pub actions: Vec<ActionCounts>,
    pub topics: TopicCounters,
}

/// Returns the body of a scrape response.
pub(crate) fn text(metrics: Scrape, format: Format) -> Result<String, fmt::Error> {
    encoded(Box::new(metrics), format)
}

/// Returns the body of a scrape response that uses CloudWatch metric names.
pub(crate) fn cloud_watch_text(
    queues: &[QueueOverview],
    format: Format,
) -> Result<String, fmt::Error> {
    encoded(Box::new(CloudWatchNames::new(queues)), format)
}

fn encoded(collector: Box<dyn Collector>, format: Format) -> Result<String, fmt::Error> {
    let mut registry = Registry::default();
    registry.register_collector(collector);
    let mut open_metrics = String::new();
    text::encode(&mut open_metrics, &registry)?;
    Ok(format.encoded(open_metrics))
}

impl Collector for Scrape {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut encoder = MetricsEncoder::new(encoder);
        encoder.info(
            "squorum_build",
            "Version of the running binary. The value is always 1",
            &[("version", self.version)],
        )?;
        encoder.gauge(
            "squorum_ready",
            "1 if this node can serve reads and writes, otherwise 0",
            u64::from(self.ready),
        )?;
        if let Some(process) = &self.process {
            process::write(&mut encoder, process)?;
        }
        lost_lines::write(&mut encoder, self.lost_lines)?;
        if let Some(certificate) = &self.certificate {
            certificate::write(&mut encoder, certificate)?;
        }
        if let Some(certificate) = &self.cluster_certificate {
            certificate::write_cluster(&mut encoder, certificate)?;
        }
        if let Some(age) = self.backup_age {
            backup::write(&mut encoder, age)?;
        }
        if let Some(lines) = self.audit_lost_lines {
            lost_lines::write_audit(&mut encoder, lines)?;
        }
        if let Some(rejections) = &self.rejections {
            access::write(&mut encoder, rejections)?;
        }
        if let Some(limits) = &self.limits {
            limits::write(&mut encoder, limits)?;
        }
        if let Some(node) = &self.node {
            groups::write(&mut encoder, node)?;
            if let Some(placement) = &self.placement {
                placement::write(&mut encoder, placement)?;
            }
            log::write(&mut encoder, node)?;
            scrub::write(&mut encoder, &node.scrub)?;
            queues::write(&mut encoder, node)?;
            encryption::write(&mut encoder, &node.encryption)?;
            by_queue::write(&mut encoder, &node.queues)?;
            problems::write(&mut encoder, &self.problems)?;
            encoder.counters(
                "squorum_task_errors",
                "Errors of a background task. Some are normal during an election",
                (self.tasks.iter()).map(|task| ([("task", task.name.as_str())], task.errors)),
            )?;
        }
        if let Some(requests) = &self.requests {
            requests::write(&mut encoder, requests)?;
            let push = self.node.as_ref().map(|node| &node.push);
            by_topic::write(&mut encoder, &requests.topics, push)?;
        }
        if let Some(node) = &self.node {
            push::write(&mut encoder, &node.push)?;
            schedules::write(&mut encoder, &node.push.schedules)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;
