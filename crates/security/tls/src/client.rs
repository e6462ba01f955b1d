use std::path::Path;
use std::sync::Arc;

use rustls::{ClientConfig, RootCertStore};

use crate::files::{invalid, read_certificates};
use crate::server_verifier::ServerVerifier;
use crate::{CertificateError, provider};

/// Returns a client configuration that trusts the certificates in the file `ca`. If `ca` is `None`,
/// the system's CAs are trusted.
pub fn client_config(ca: Option<&Path>) -> Result<Arc<ClientConfig>, CertificateError> {
    let mut roots = RootCertStore::empty();
    let trusted = match ca {
        Some(path) => {
            let certificates = read_certificates(path)?;
            for certificate in &certificates {
                let added = roots.add(certificate.clone());
                added.map_err(|error| invalid(path, "certificate", &error))?;
            }
            certificates
        }
        None => {
            let found = rustls_native_certs::load_native_certs();
            let (added, _) = roots.add_parsable_certificates(found.certs.iter().cloned());
            if added == 0 {
                let reasons = found.errors.iter().map(ToString::to_string);
                let reasons: Vec<_> = reasons.collect();
                return Err(CertificateError::NoSystemCas(reasons.join("; ")));
            }
            found.certs
        }
    };
    let provider = provider();
    let verifier = ServerVerifier {
        roots,
        trusted,
        algorithms: provider.signature_verification_algorithms,
    };
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("the crypto provider supports TLS 1.2 and 1.3")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth();
    Ok(Arc::new(config))
}
