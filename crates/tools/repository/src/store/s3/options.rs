//! The settings of an S3 service.

use std::fmt;
use std::sync::Arc;

use clap::ValueEnum;
use squorum_aws_client::Transport;
use squorum_outbound::{ClientSettings, HttpClient, ProxySettings, Route};
use squorum_tls::ClientConfig;

/// The connection settings of an S3 service.
#[derive(Clone, Debug)]
pub struct S3Options {
    /// The URL of the service, or `None` for Amazon S3.
    pub endpoint: Option<String>,
    pub addressing_style: AddressingStyle,
    pub region: String,
    /// The credentials to use instead of the standard AWS provider chain.
    pub keys: Option<S3Keys>,
    /// The server-side encryption that each upload requests, or `None` for the bucket's default.
    pub encryption: Option<S3Encryption>,
    pub kms_key: Option<String>,
    /// The CAs to trust, or `None` for the system's.
    pub tls: Option<Arc<ClientConfig>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum AddressingStyle {
    /// In the path, as in https://s3.example.com/BUCKET
    Path,
    /// In the host name, as in https://BUCKET.s3.example.com
    Virtual,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum S3Encryption {
    /// With keys that the S3 service manages
    #[value(name = "AES256")]
    Aes256,
    /// With a KMS key
    #[value(name = "aws:kms")]
    Kms,
    /// In two layers, with a KMS key
    #[value(name = "aws:kms:dsse")]
    DualLayerKms,
}

#[derive(Clone)]
pub struct S3Keys {
    pub access_key_id: String,
    pub secret_access_key: String,
    pub session_token: Option<String>,
}

impl fmt::Debug for S3Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("S3Keys").field(&self.access_key_id).finish()
    }
}

/// Returns a transport that also sends plain HTTP through a proxy, as other S3 clients do.
pub(super) fn transport(tls: Option<Arc<ClientConfig>>) -> Transport {
    let settings = ClientSettings {
        route: Route::Proxies(ProxySettings::for_all()),
        tls,
        ..ClientSettings::default()
    };
    HttpClient::new(settings).into()
}
