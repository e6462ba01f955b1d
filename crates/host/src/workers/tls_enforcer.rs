use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterView, MembershipWatch, stopped};
use squorum_node::records::{RecordStore, has_root_keys, read_error};
use squorum_peer::PeerTls;
use squorum_proto::identity::PeerEncryption;
use squorum_records::{Change, Record, RecordError, RecordKey, Records};
use squorum_types::{Feature, Timestamp};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

const INTERVAL: Duration = Duration::from_millis(250);
/// In a cluster without root keys, plaintext connections are permanently disabled once all members
/// have been connected over TLS for this long.
const STABLE_PERIOD: Duration = Duration::from_secs(10);

/// Disables plaintext connections between nodes once every member uses TLS.
pub(crate) struct TlsEnforcer {
    pub(crate) encryption: PeerTls,
    pub(crate) records: Arc<RecordStore>,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
}

impl TlsEnforcer {
    /// Runs until shutdown or until the cluster has recorded that it requires TLS.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut stable_since = None;
        let enforce = async {
            while !self.is_recorded() {
                if let Err(error) = self.round(&mut stable_since).await {
                    tracing::debug!(%error, "could not check whether all nodes are ready to require TLS");
                }
                sleep(INTERVAL).await;
            }
            self.encryption.require();
            tracing::info!("TLS is now required for all connections between nodes");
        };
        tokio::select! {
            () = enforce => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    fn is_recorded(&self) -> bool {
        matches!(
            self.records.read(&RecordKey::peer_encryption()),
            Ok(Some(_))
        )
    }

    async fn round(&self, stable_since: &mut Option<Instant>) -> Result<(), RecordError> {
        let records = &self.records;
        let is_alone = self.membership.get().members.len() == 1;
        // A node that started empty or alone requires TLS as a precaution. Only metadata that is
        // known to be current can show that other members may still depend on plaintext.
        if self.encryption.is_required()
            && !is_alone
            && records.meta.confirm().await.is_ok()
            && records.read(&RecordKey::peer_encryption())?.is_none()
        {
            self.encryption.allow_plaintext();
        }
        if !self.all_members_use_tls() {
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
    fn all_members_use_tls(&self) -> bool {
        let (members, own) = (self.membership.get(), self.view.node());
        let mut others = members.active().filter(|node| *node != own);
        uses_tls_with_all_members(&self.encryption, &self.records)
            && others.all(|node| self.view.report(node).is_some_and(|it| it.uses_peer_tls))
    }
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
