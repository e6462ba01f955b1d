//! TLS for client connections to the SQS port and the admin port.

use std::sync::Arc;

use squorum_http::Ingress;
use squorum_tls::{ServedCertificate, server_config};

use crate::changed_files;
use crate::configuration::Configuration;

/// Loads the server certificate, if one is configured, and reloads it whenever its files change.
pub(crate) fn open(
    configuration: &Configuration,
) -> anyhow::Result<Option<Arc<ServedCertificate>>> {
    let Some(files) = &configuration.tls else {
        return Ok(None);
    };
    let certificate = ServedCertificate::open(files.clone())?;
    let (reloaded, counted) = (Arc::clone(&certificate), Arc::clone(&certificate));
    changed_files::watch(
        vec![files.certificate.clone(), files.key.clone()],
        move || reloaded.reload(),
        |_| false,
        move |error| {
            counted.record_failed_reload();
            tracing::error!(%error, "could not reload the TLS certificate; the previous certificate will be used \
                 until a retry succeeds");
        },
    )?;
    Ok(Some(certificate))
}

/// Applies the TLS and trusted proxy settings to `ingress`.
pub(crate) fn configure(
    ingress: Ingress,
    configuration: &Configuration,
    certificate: Option<&Arc<ServedCertificate>>,
) -> anyhow::Result<Ingress> {
    let tls = certificate.map(|certificate| server_config(Arc::clone(certificate)));
    Ok(Ingress {
        tls: tls.transpose()?.map(Into::into),
        requires_tls: configuration.require_tls,
        trusted_proxies: configuration.ingress.trusted_proxies.clone(),
        ..ingress
    })
}
