//! Disables plaintext connections between nodes once every member uses TLS.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::debug_on_error;
use squorum_node::records::{RecordStore, has_root_keys, read_error};
use squorum_peer::PeerTls;
use squorum_proto::identity::PeerEncryption;
use squorum_records::{Change, Record, RecordError, RecordKey, Records};
use squorum_types::{Feature, Timestamp};
use tokio::time::{Instant, sleep};

use crate::node::Node;

const INTERVAL: Duration = Duration::from_millis(250);
/// In a cluster without root keys, plaintext connections are permanently disabled once all members
/// have been connected over TLS for this long.
const STABLE_PERIOD: Duration = Duration::from_secs(10);

/// Runs until the cluster has recorded that it requires TLS.
pub(super) async fn run(node: Arc<Node>) {
    let Some(tls) = node.peer_tls.as_ref().filter(|_| node.has_peer_port) else {
        return;
    };
    let mut stable_since = None;
    while !matches!(
        node.records.read(&RecordKey::peer_encryption()),
        Ok(Some(_))
    ) {
        let what = "could not check whether all nodes are ready to require TLS";
        debug_on_error(what, round(&node, tls, &mut stable_since).await);
        sleep(INTERVAL).await;
    }
    tls.require();
    tracing::info!("TLS is now required for all connections between nodes");
}

async fn round(
    node: &Node,
    tls: &PeerTls,
    stable_since: &mut Option<Instant>,
) -> Result<(), RecordError> {
    let records = &node.records;
    let is_alone = node.membership.get().members.len() == 1;
    // A node that started empty or alone requires TLS as a precaution. Only metadata that is
    // known to be current can show that other members may still depend on plaintext.
    if tls.is_required()
        && !is_alone
        && records.meta.confirm().await.is_ok()
        && records.read(&RecordKey::peer_encryption())?.is_none()
    {
        tls.allow_plaintext();
    }
    if !all_members_use_tls(node, tls) {
        *stable_since = None;
        return Ok(());
    }
    // Track the elapsed time on every node, not just the leader, so that an election or an
    // expired lease does not restart the wait.
    let is_stable = stable_since.get_or_insert_with(Instant::now).elapsed() >= STABLE_PERIOD;
    let is_due = is_stable || is_alone || has_root_keys(&records.store).map_err(read_error)?;
    if is_due && records.meta.group.can_serve_locally() {
        // A conflict means that another node has written the record, and any other failure is
        // retried.
        let _ = records.commit(require_peer_tls(records.now())).await;
    }
    Ok(())
}

/// Returns `true` if every member reports that it connects to all the others over TLS.
fn all_members_use_tls(node: &Node, tls: &PeerTls) -> bool {
    let (members, own) = (node.membership.get(), node.view.node());
    let mut others = members.active().filter(|member| *member != own);
    uses_tls_with_all_members(tls, &node.records)
        && others.all(|member| node.view.report(member).is_some_and(|it| it.uses_peer_tls))
}

/// Returns the change that permanently disables plaintext connections between nodes.
pub fn require_peer_tls(now: Timestamp) -> Change {
    let record = Record::new(PeerEncryption { begun_at_ms: now.0 });
    Change::default().put(&RecordKey::peer_encryption(), &record)
}

/// Returns `true` if the most recent connection to every other member used TLS, and this node is
/// ready for the cluster to require it.
pub(crate) fn uses_tls_with_all_members(encryption: &PeerTls, records: &RecordStore) -> bool {
    // The previous release cannot read a cluster secret, so the requirement would prevent a rollback.
    if encryption.identity().is_derived() && !records.meta.has_feature(Feature::ClusterSecret) {
        return false;
    }
    let view = &records.view;
    let (members, own) = (records.membership.get(), view.node());
    let mut others = members.members.iter().filter(|member| member.node != own);
    others.all(|member| {
        // Prefer the address from gossip, because the membership is not updated when a member
        // changes its address.
        let report = view.report(member.node);
        let reported = report.as_ref().and_then(|report| report.address.as_ref());
        encryption.last_connection_used_tls(reported.unwrap_or(&member.address))
    })
}
