use std::time::Duration;

use squorum_cluster::stopped;
use squorum_identities::{Change, Identities, IdentityError, Record, RecordKey};
use squorum_kms::KmsError;
use squorum_proto::identity::{Sealing, ServiceKey, ServiceKeys as KeyRecords};
use squorum_sealing::MasterKeyRing;
use squorum_store::Store;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::operations::sealing::KeyService;
use crate::operations::{Gateway, Started};

/// Between two looks at what there is to open; also how often a service is asked that does not answer.
const INTERVAL: Duration = Duration::from_secs(1);
/// Master keys of a cluster, at most.
const KEYS_MAX: usize = 64;

/// Gets the master keys of the cluster from the service that has sealed them, and has it make one if there is none by the
/// key that this node names.
pub(crate) struct ServiceKeys<S> {
    pub(crate) gateway: Started<S>,
}

impl<S: Store> ServiceKeys<S> {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut told = String::new();
        let look = async {
            loop {
                sleep(INTERVAL).await;
                let result = self.round().await;
                let reason = result.err().unwrap_or_default();
                if reason != told && !reason.is_empty() {
                    tracing::warn!(reason, "the master key cannot be had");
                }
                told = reason;
            }
        };
        tokio::select! {
            () = look => {}
            () = stopped(&mut shutdown) => {}
        }
    }

    async fn round(&self) -> Result<(), String> {
        let Some(gateway) = self.gateway.get() else {
            return Ok(());
        };
        let Some((service, ring)) = gateway.sealer.service_and_ring() else {
            return Ok(());
        };
        let known = gateway.get::<KeyRecords>(&RecordKey::service_keys());
        let known = known.map_err(|error| error.to_string())?;
        let known = known.unwrap_or_else(|| Record::new(KeyRecords::default()));
        open(&gateway, service, ring, &known.value.keys).await?;
        let mut keys = known.value.keys.iter();
        let is_there = keys.any(|key| key.sealed_by == service.key_id);
        let leads = gateway.meta.group.can_serve_locally();
        match is_there || !leads || known.value.keys.len() >= KEYS_MAX {
            true => Ok(()),
            false => add(&gateway, service, known).await,
        }
    }
}

/// Opens the keys in their order, as the last one seals. The service may have retired those that seal nothing.
async fn open<S: Store>(
    gateway: &Gateway<S>,
    service: &KeyService,
    ring: &MasterKeyRing,
    keys: &[ServiceKey],
) -> Result<(), String> {
    let cluster = gateway.cluster.id.to_string();
    let last_opened = keys.iter().rposition(|key| ring.has(&key.id));
    let closed = &keys[last_opened.map_or(0, |index| index + 1)..];
    for key in closed {
        match service.kms.open(&key.sealed, &cluster).await {
            Ok(opened) => ring.add(&key.id, &opened),
            Err(KmsError::Refused(_))
                if closed.last() != Some(key) && is_in_use(gateway, key) == Ok(false) => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Ok(())
}

/// Whether the key seals new records, or has sealed one that is still there.
fn is_in_use<S: Store>(gateway: &Gateway<S>, key: &ServiceKey) -> Result<bool, IdentityError> {
    let sealing = gateway.get::<Sealing>(&RecordKey::sealing())?;
    let current = sealing.map(|sealing| sealing.value.master_key);
    let secrets = gateway.secrets_by_key()?;
    let mut names = secrets.into_iter().map(|(name, _)| name).chain(current);
    Ok(names.any(|name| name.split_once('/').is_some_and(|(id, _)| id == key.id)))
}

async fn add<S: Store>(
    gateway: &Gateway<S>,
    service: &KeyService,
    mut known: Record<KeyRecords>,
) -> Result<(), String> {
    let cluster = gateway.cluster.id.to_string();
    let generated = service.kms.generate(&service.key_id, &cluster).await;
    let generated = generated.map_err(|error| error.to_string())?;
    known.value.keys.push(ServiceKey {
        id: format!("kms-{}", known.value.keys.len() + 1),
        sealed_by: service.key_id.clone(),
        sealed: generated.sealed.into(),
        created_at_ms: gateway.meta.wall().0,
    });
    let change = Change::default().put(&RecordKey::service_keys(), &known);
    gateway
        .change(change)
        .await
        .map_err(|error| error.to_string())
}
