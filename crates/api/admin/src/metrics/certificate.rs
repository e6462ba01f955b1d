//! Metrics for the TLS certificates that the node presents to clients and to other nodes.

use std::fmt;

use squorum_tls::{NodeIdentity, ServedCertificate};

use super::encoder::MetricsEncoder;

#[derive(Clone, Copy, Debug, Default)]
pub struct CertificateMetrics {
    expires_at_seconds: u64,
    failed_reads: u64,
}

impl CertificateMetrics {
    pub(crate) fn for_clients(certificate: &ServedCertificate) -> CertificateMetrics {
        let expires_at = certificate.expires_at().unix_timestamp();
        CertificateMetrics {
            expires_at_seconds: u64::try_from(expires_at).unwrap_or_default(),
            failed_reads: certificate.failed_reloads(),
        }
    }

    pub(crate) fn for_peers(identity: &NodeIdentity) -> CertificateMetrics {
        let expires_at = identity.expires_at().unix_timestamp();
        CertificateMetrics {
            expires_at_seconds: u64::try_from(expires_at).unwrap_or_default(),
            failed_reads: identity.failed_reloads(),
        }
    }
}

pub(super) fn write(
    encoder: &mut MetricsEncoder<'_>,
    certificate: &CertificateMetrics,
) -> fmt::Result {
    encoder.gauge(
        "squorum_tls_certificate_expires_at_seconds",
        "Expiry time of the certificate presented to clients, in seconds since the Unix epoch",
        certificate.expires_at_seconds,
    )?;
    encoder.counter(
        "squorum_tls_certificate_failed_reads",
        "Number of failed attempts to reload the certificate presented to clients. After a \
         failure, the node keeps using the previous certificate",
        certificate.failed_reads,
    )
}

pub(super) fn write_cluster(
    encoder: &mut MetricsEncoder<'_>,
    certificate: &CertificateMetrics,
) -> fmt::Result {
    encoder.gauge(
        "squorum_cluster_tls_certificate_expires_at_seconds",
        "Expiry time of the certificate presented to other nodes, in seconds since the \
         Unix epoch",
        certificate.expires_at_seconds,
    )?;
    encoder.counter(
        "squorum_cluster_tls_certificate_failed_reads",
        "Number of failed attempts to reload the certificates in the cluster TLS \
         directory. After a failure, the node keeps using the previous certificates",
        certificate.failed_reads,
    )
}
