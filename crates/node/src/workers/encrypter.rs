use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterView, MembershipWatch, stopped};
use squorum_peer::Encryption;
use squorum_proto::identity::PeerEncryption;
use squorum_records::{Change, Record, RecordError, RecordKey, Records};
use squorum_store::Store;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::records::RecordStore;

const INTERVAL: Duration = Duration::from_secs(1);
/// How long all members must have reached each other by TLS before plain connections end for good.
const CALM: Duration = Duration::from_secs(10);

/// Ends plain connections between nodes once nobody needs them.
pub(crate) struct Encrypter<S> {
    pub(crate) encryption: Encryption,
    pub(crate) records: Arc<RecordStore<S>>,
    pub(crate) membership: MembershipWatch,
    pub(crate) view: ClusterView,
}

impl<S: Store> Encrypter<S> {
    /// Runs until `shutdown`, or until plain connections have ended.
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut calm_since = None;
        while !self.encryption.is_required() {
            let round = async {
                sleep(INTERVAL).await;
                if let Err(error) = self.round(&mut calm_since).await {
                    tracing::debug!(%error, "plain connections between nodes do not end yet");
                }
            };
            tokio::select! {
                () = round => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    async fn round(&self, calm_since: &mut Option<Instant>) -> Result<(), RecordError> {
        let records = &self.records;
        let record = RecordKey::peer_encryption();
        if records.get::<PeerEncryption>(&record)?.is_some() {
            tracing::info!("nodes speak only TLS to each other from now on");
            self.encryption.require();
            return Ok(());
        }
        if !self.all_encrypt() {
            *calm_since = None;
            return Ok(());
        }
        // Every node keeps the timer, so that an election or a lapsed lease does not restart it.
        let is_due = calm_since.get_or_insert_with(Instant::now).elapsed() >= CALM;
        if !is_due || !records.meta.group.can_serve_locally() {
            return Ok(());
        }
        let begun = Record::new(PeerEncryption {
            begun_at_ms: records.meta.wall().0,
        });
        // Somebody else may have noted it.
        let _ = records.commit(Change::default().put(&record, &begun)).await;
        Ok(())
    }

    /// Whether every member says that it reaches all others by TLS. A member that is alone has nobody to reach.
    fn all_encrypt(&self) -> bool {
        let (members, own) = (self.membership.get(), self.view.node());
        let mut nodes = members.active().peekable();
        let is_alone = members.active().nth(1).is_none();
        !is_alone
            && nodes.peek().is_some()
            && nodes.all(|node| match node == own {
                true => reaches_all(&self.encryption, &self.membership, &self.view),
                false => self.view.report(node).is_some_and(|report| report.encrypts),
            })
    }
}

/// Whether the last connections to all other members were encrypted.
pub(crate) fn reaches_all(
    encryption: &Encryption,
    membership: &MembershipWatch,
    view: &ClusterView,
) -> bool {
    let (members, own) = (membership.get(), view.node());
    let mut others = members.members.iter().filter(|member| member.node != own);
    others.all(|member| {
        // The roster does not follow a member that has moved.
        let report = view.report(member.node);
        let reported = report.as_ref().and_then(|report| report.address.as_ref());
        encryption.has_reached(reported.unwrap_or(&member.address))
    })
}
