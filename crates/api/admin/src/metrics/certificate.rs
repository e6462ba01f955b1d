//! The certificates that clients and other nodes are shown.

use std::fmt;

use squorum_tls::{NodeIdentity, ServedCertificate};

use super::sheet::MetricsEncoder;

#[derive(Clone, Copy, Debug)]
pub struct CertificateMetrics {
    expires_at_seconds: u64,
    failed_reads: u64,
}

impl CertificateMetrics {
    pub(crate) fn of(certificate: &ServedCertificate) -> CertificateMetrics {
        let expires_at = certificate.expires_at().unix_timestamp();
        CertificateMetrics {
            expires_at_seconds: u64::try_from(expires_at).unwrap_or_default(),
            failed_reads: certificate.failed_reads(),
        }
    }

    pub(crate) fn of_node(identity: &NodeIdentity) -> CertificateMetrics {
        let expires_at = identity.expires_at().unix_timestamp();
        CertificateMetrics {
            expires_at_seconds: u64::try_from(expires_at).unwrap_or_default(),
            failed_reads: identity.failed_reads(),
        }
    }
}

pub(super) fn write(
    sheet: &mut MetricsEncoder<'_>,
    certificate: &CertificateMetrics,
) -> fmt::Result {
    sheet.gauge(
        "squorum_tls_certificate_expires_at_seconds",
        "When the certificate that clients are shown ends, in seconds since 1970",
        certificate.expires_at_seconds,
    )?;
    sheet.counter(
        "squorum_tls_certificate_failed_reads",
        "How often new files of the certificate were bad, so that the old one was served on",
        certificate.failed_reads,
    )
}

pub(super) fn write_cluster(
    sheet: &mut MetricsEncoder<'_>,
    certificate: &CertificateMetrics,
) -> fmt::Result {
    sheet.gauge(
        "squorum_cluster_tls_certificate_expires_at_seconds",
        "When the certificate that other nodes are shown ends, in seconds since 1970",
        certificate.expires_at_seconds,
    )?;
    sheet.counter(
        "squorum_cluster_tls_certificate_failed_reads",
        "How often new files in the cluster's TLS directory were bad, so that the old ones were used on",
        certificate.failed_reads,
    )
}
