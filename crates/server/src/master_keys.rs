//! Loads the master keys for encryption at rest, either from a file or from a KMS.

use std::path::PathBuf;
use std::sync::Arc;

use squorum_aws_client::kms::Kms;
use squorum_encryption::{MasterKeyError, MasterKeyRing};
use squorum_node::KmsOptions;
use squorum_outbound::HttpClient;
use squorum_tls::client_config;

use crate::changed_files;
use crate::configuration::Configuration;

/// Loads the master key file, if one is configured, and reloads it whenever it changes.
///
/// If only a KMS is configured, the returned key ring starts empty and is filled later.
pub(crate) fn open(configuration: &Configuration) -> anyhow::Result<Option<Arc<MasterKeyRing>>> {
    let Some(path) = &configuration.master_key_file else {
        return Ok(configuration.kms.as_ref().map(|_| Arc::default()));
    };
    let ring = Arc::new(MasterKeyRing::open(path.clone())?);
    let reloaded_ring = Arc::clone(&ring);
    changed_files::watch(
        vec![path.clone()],
        move || {
            reloaded_ring.reload().inspect(|()| {
                let keys = Vec::from_iter(reloaded_ring.keys().names()).join(", ");
                tracing::info!(keys, "reloaded the master keys");
            })
        },
        // Treat a missing key as a transient error. An operator may remove a key from the file as
        // soon as `squorum keys` reports it as unused. If this node is lagging slightly, it still
        // needs the key at that point, but the error goes away once the node catches up.
        |error| matches!(error, MasterKeyError::LacksNeededKey { .. }),
        |error| tracing::error!(%error, "cannot reload the master keys; the previous keys will be used until a retry succeeds"),
    )?;
    Ok(Some(ring))
}

/// Returns the KMS client, if one is configured. It uses the standard AWS credential chain.
pub(crate) fn kms_options(configuration: &Configuration) -> anyhow::Result<Option<KmsOptions>> {
    let Some((address, key_id)) = &configuration.kms else {
        return Ok(None);
    };
    let ca = std::env::var_os("AWS_CA_BUNDLE").map(PathBuf::from);
    let ca = ca.filter(|file| !file.as_os_str().is_empty());
    let tls = address.is_encrypted.then(|| client_config(ca.as_deref()));
    let transport = HttpClient::trusting(tls.transpose()?).into();
    Ok(Some(KmsOptions {
        kms: Arc::new(Kms::new(address, key_id, transport)),
        key_id: key_id.clone(),
    }))
}
