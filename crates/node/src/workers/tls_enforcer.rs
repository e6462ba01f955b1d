use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterView, MembershipWatch, stopped};
use squorum_peer::PeerTls;
use squorum_proto::identity::PeerEncryption;
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordError, RecordKey, Records};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::records::RecordStore;

const INTERVAL: Duration = Duration::from_secs(1);
/// Plaintext connections are permanently disabled once all members have been connected over TLS for
/// this long.
const STABLE_PERIOD: Duration = Duration::from_secs(10);

/// Disables plaintext connections between nodes once every member uses TLS.
pub(crate) struct TlsEnforcer {
    pub(crate) encryption: PeerTls,
    pub(crate) records: Arc<RecordStore>,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
}

impl TlsEnforcer {
    /// Runs until shutdown or until plaintext connections have been disabled.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut stable_since = None;
        while !self.encryption.is_required() {
            let round = async {
                sleep(INTERVAL).await;
                if let Err(error) = self.round(&mut stable_since).await {
                    tracing::debug!(%error, "could not check whether all nodes are ready to require TLS");
                }
            };
            tokio::select! {
                () = round => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    async fn round(&self, stable_since: &mut Option<Instant>) -> Result<(), RecordError> {
        let records = &self.records;
        let record = RecordKey::peer_encryption();
        if records.get::<PeerEncryption>(&record)?.is_some() {
            tracing::info!("TLS is now required for all connections between nodes");
            self.encryption.require();
            return Ok(());
        }
        if !self.all_members_use_tls() {
            *stable_since = None;
            return Ok(());
        }
        // Track the elapsed time on every node, not just the leader, so that an election or an
        // expired lease does not restart the wait.
        let is_due = stable_since.get_or_insert_with(Instant::now).elapsed() >= STABLE_PERIOD;
        if !is_due || !records.meta.group.can_serve_locally() {
            return Ok(());
        }
        let begun = Record::new(PeerEncryption {
            begun_at_ms: records.meta.wall().0,
        });
        // A conflict is harmless, because it means that another node has already written the
        // record.
        let _ = records.commit(Change::default().put(&record, &begun)).await;
        Ok(())
    }

    /// Returns `true` if every member reports that it connects to all the others over TLS. Returns
    /// `false` for a single-node cluster, which has no connections to check.
    fn all_members_use_tls(&self) -> bool {
        let (members, own) = (self.membership.get(), self.view.node());
        let mut nodes = members.active().peekable();
        let is_alone = members.active().nth(1).is_none();
        !is_alone
            && nodes.peek().is_some()
            && nodes.all(|node| match node == own {
                true => uses_tls_with_all_members(&self.encryption, &self.membership, &self.view),
                false => self
                    .view
                    .report(node)
                    .is_some_and(|report| report.uses_peer_tls),
            })
    }
}

/// Returns `true` if the most recent connection to every other member used TLS.
pub(crate) fn uses_tls_with_all_members(
    encryption: &PeerTls,
    membership: &MembershipWatch,
    view: &ClusterView,
) -> bool {
    let (members, own) = (membership.get(), view.node());
    let mut others = members.members.iter().filter(|member| member.node != own);
    others.all(|member| {
        // Prefer the address from gossip, because the membership is not updated when a member
        // changes its address.
        let report = view.report(member.node);
        let reported = report.as_ref().and_then(|report| report.address.as_ref());
        encryption.last_connection_used_tls(reported.unwrap_or(&member.address))
    })
}
