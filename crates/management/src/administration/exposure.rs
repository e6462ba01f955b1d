//! Reports what an attacker could read from a copy of a data directory without the master key.

use std::sync::Arc;

use prost::Message;
use squorum_host::Node;
use squorum_identities::cluster_keys::{self, KeyPurpose};
use squorum_identities::exposure::{self, Exposure};
use squorum_meta::read;
use squorum_node::records::read_error;
use squorum_proto::identity::{AccessKey, EncryptionRecord, EncryptionStart, Root, User};
use squorum_proto::topic::Topic;
use squorum_records::{Record, RecordError, RecordKey, RecordKind, Records, TypedRecords};
use squorum_topics::TopicArn;

use super::Administration;
use super::cluster_keys::failed;

/// Maximum length of each list in a report.
const LISTED_MAX: usize = 1000;
const PAGE_ROWS: usize = 64;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExposureReport {
    /// Records how encryption at rest was first enabled. This is `None` if encryption is disabled.
    pub encryption_start: Option<EncryptionStart>,
    /// Secrets that are still valid and that may have been stored in plaintext at some point.
    pub secrets: Vec<(Secret, Exposure)>,
    /// Total number of exposed secrets, including any omitted from `secrets`.
    pub secret_count: usize,
    /// The ARNs of the FIFO queues and topics whose deduplication digests are computed without a
    /// secret key.
    pub unkeyed_digests: Vec<String>,
    pub unkeyed_digest_count: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Secret {
    ClusterKey {
        purpose: KeyPurpose,
        number: u32,
    },
    /// An access key. `owner` is the ARN of an IAM user or of an account's root user.
    AccessKey {
        id: String,
        owner: String,
    },
}

impl Administration {
    /// Scans the metadata for secrets that may have been stored in plaintext, and for queues and
    /// topics whose deduplication digests are computed without a key.
    ///
    /// Fails if this node does not have the master key.
    pub async fn exposure_report(&self) -> Result<ExposureReport, RecordError> {
        let node = Arc::clone(&self.node);
        let report = tokio::task::spawn_blocking(move || {
            let mut scan = Scan {
                encryption: node.records.get(&RecordKey::encryption())?,
                node: &node,
                report: ExposureReport::default(),
            };
            scan.report.encryption_start = scan.encryption.as_ref().map(|it| it.value.start());
            scan.cluster_keys()?;
            scan.access_keys()?;
            scan.digests()?;
            Ok(scan.report)
        });
        report.await.map_err(failed)?
    }
}

struct Scan<'a> {
    node: &'a Node,
    encryption: Option<Record<EncryptionRecord>>,
    report: ExposureReport,
}

impl Scan<'_> {
    fn cluster_keys(&mut self) -> Result<(), RecordError> {
        for purpose in KeyPurpose::ALL {
            let ring = self.node.cluster_keys.key_ring(purpose)?.value;
            for key in cluster_keys::valid_keys(&ring, self.node.records.now()) {
                let exposure =
                    exposure::cluster_key_exposure(self.encryption.as_ref(), purpose, key);
                let number = key.number;
                self.add_secret(Secret::ClusterKey { purpose, number }, exposure);
            }
        }
        Ok(())
    }

    fn access_keys(&mut self) -> Result<(), RecordError> {
        for_each(self.node, RecordKind::Root, |root: Root| {
            let owner = format!("arn:aws:iam::{}:root", root.account);
            self.add_access_keys(&owner, root.access_keys)
        })?;
        for_each(self.node, RecordKind::User, |user: User| {
            let owner = squorum_identities::user_arn(&user.entity.unwrap_or_default());
            self.add_access_keys(&owner, user.access_keys)
        })
    }

    fn add_access_keys(&mut self, owner: &str, keys: Vec<AccessKey>) -> Result<(), RecordError> {
        for key in keys {
            // Skip the key if it has no owner record, which means that it was deleted while we were
            // scanning.
            if let Some((revision, _)) = self
                .node
                .records
                .read(&RecordKey::access_key_owner(&key.id))?
            {
                let exposure =
                    exposure::access_key_exposure(self.encryption.as_ref(), &key, revision);
                let (id, owner) = (key.id, owner.to_owned());
                self.add_secret(Secret::AccessKey { id, owner }, exposure);
            }
        }
        Ok(())
    }

    fn add_secret(&mut self, secret: Secret, exposure: Option<Exposure>) {
        let Some(exposure) = exposure else { return };
        self.report.secret_count += 1;
        if self.report.secrets.len() < LISTED_MAX {
            self.report.secrets.push((secret, exposure));
        }
    }

    fn digests(&mut self) -> Result<(), RecordError> {
        let mut after = None;
        loop {
            let page = read::queues(&self.node.store, after, PAGE_ROWS).map_err(read_error)?;
            let Some(last) = page.last() else { break };
            after = Some(last.info.id);
            for queue in page.iter().map(|record| &record.info) {
                if queue.attributes.is_fifo() && queue.deduplication_key == 0 {
                    self.add_unkeyed(queue.arn().to_string());
                }
            }
        }
        for_each(self.node, RecordKind::Topic, |topic: Topic| {
            let is_fifo = TopicArn::parse(&topic.arn).is_some_and(|arn| arn.is_fifo());
            if is_fifo && topic.deduplication_key == 0 {
                self.add_unkeyed(topic.arn);
            }
            Ok(())
        })
    }

    fn add_unkeyed(&mut self, arn: String) {
        self.report.unkeyed_digest_count += 1;
        if self.report.unkeyed_digests.len() < LISTED_MAX {
            self.report.unkeyed_digests.push(arn);
        }
    }
}

/// Calls `visit` for every record of the given kind, reading one page at a time.
fn for_each<T: Message + Default>(
    node: &Node,
    kind: RecordKind,
    mut visit: impl FnMut(T) -> Result<(), RecordError>,
) -> Result<(), RecordError> {
    let all = RecordKey::all_of(kind);
    let (mut start, end) = (all.as_bytes().to_vec(), all.end());
    loop {
        let page = read::records(&node.store, &start..&end, PAGE_ROWS).map_err(read_error)?;
        let Some(last) = page.last() else {
            return Ok(());
        };
        start = [&last.key[..], &[0]].concat();
        for row in page {
            let value = node.records.decrypt_row(&row.key, row.value)?;
            visit(T::decode(value).map_err(failed)?)?;
        }
    }
}
