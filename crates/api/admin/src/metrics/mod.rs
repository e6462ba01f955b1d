//! `GET /metrics`: what the node observes of itself, as text that Prometheus reads.
//!
//! Nothing is kept here. A scrape asks the node, the front end and the kernel for their figures and
//! writes them down; hot paths only add to atomics.

mod access;
mod by_queue;
mod by_topic;
mod certificate;
mod cloud_watch;
mod encryption;
mod format;
mod groups;
mod limits;
mod log;
mod lost_lines;
mod process;
mod queues;
mod requests;
mod sheet;

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, text};
use prometheus_client::registry::Registry;
use squorum_aws::{ActionCounts, TopicCounters};
use squorum_node::{Observation, QueuesOverview};
use squorum_pipeline::RejectionCounts;

pub(crate) use self::certificate::CertificateMetrics;
use self::cloud_watch::CloudWatchNames;
pub(crate) use self::format::Format;
pub(crate) use self::limits::LimitMetrics;
pub use self::lost_lines::LostLines;
pub(crate) use self::process::ProcessMetrics;
use self::sheet::MetricsEncoder;

/// Everything that one scrape shows.
#[derive(Debug)]
pub struct Scrape {
    pub version: &'static str,
    pub ready: bool,
    /// `None` where the kernel does not say.
    pub process: Option<ProcessMetrics>,
    /// `None` while the node is starting.
    pub node: Option<Observation>,
    pub requests: Option<Requests>,
    pub lost_lines: LostLines,
    /// `None`: no TLS with clients.
    pub certificate: Option<CertificateMetrics>,
    pub cluster_certificate: Option<CertificateMetrics>,
    pub audit_lost_lines: Option<u64>,
    pub rejections: Option<RejectionCounts>,
    pub limits: Option<LimitMetrics>,
}

/// Of the SQS port.
#[derive(Clone, Debug)]
pub struct Requests {
    pub connections: usize,
    pub connections_max: usize,
    pub actions: Vec<ActionCounts>,
    pub topics: TopicCounters,
}

/// One scrape's answer.
pub(crate) fn text(metrics: Scrape, format: Format) -> Result<String, fmt::Error> {
    written(Box::new(metrics), format)
}

/// The answer to a scrape that asks for CloudWatch's names of queues.
pub(crate) fn cloud_watch_text(
    overview: QueuesOverview,
    format: Format,
) -> Result<String, fmt::Error> {
    written(Box::new(CloudWatchNames::new(overview)), format)
}

fn written(collector: Box<dyn Collector>, format: Format) -> Result<String, fmt::Error> {
    let mut registry = Registry::default();
    registry.register_collector(collector);
    let mut open_metrics = String::new();
    text::encode(&mut open_metrics, &registry)?;
    Ok(format.written(open_metrics))
}

impl Collector for Scrape {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut sheet = MetricsEncoder::new(encoder);
        sheet.info("squorum_build", "The program", &[("version", self.version)])?;
        sheet.gauge(
            "squorum_ready",
            "1 if this node can serve reads and writes",
            u64::from(self.ready),
        )?;
        if let Some(process) = &self.process {
            process::write(&mut sheet, process)?;
        }
        lost_lines::write(&mut sheet, self.lost_lines)?;
        if let Some(certificate) = &self.certificate {
            certificate::write(&mut sheet, certificate)?;
        }
        if let Some(certificate) = &self.cluster_certificate {
            certificate::write_cluster(&mut sheet, certificate)?;
        }
        if let Some(lines) = self.audit_lost_lines {
            lost_lines::write_audit(&mut sheet, lines)?;
        }
        if let Some(rejections) = &self.rejections {
            access::write(&mut sheet, rejections)?;
        }
        if let Some(limits) = &self.limits {
            limits::write(&mut sheet, limits)?;
        }
        if let Some(node) = &self.node {
            groups::write(&mut sheet, node)?;
            log::write(&mut sheet, node)?;
            queues::write(&mut sheet, node)?;
            encryption::write(&mut sheet, &node.encryption)?;
            by_queue::write(&mut sheet, &node.queues)?;
        }
        if let Some(requests) = &self.requests {
            requests::write(&mut sheet, requests)?;
            by_topic::write(&mut sheet, &requests.topics)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
