//! The connection flags and variables for an S3 service.

use std::path::PathBuf;

use clap::Args;
use squorum_aws_client::variable;
use squorum_tls::client_config;

use super::Failure;
use crate::{AddressingStyle, Location, Repository, S3Encryption, S3Keys, S3Options};

const HEADING: &str = "S3 options";

#[derive(Debug, Args)]
pub(super) struct S3Arguments {
    /// URL of an S3-compatible service [default: AWS_ENDPOINT_URL_S3, or Amazon S3]
    ///
    /// Requests are signed with SQUORUM_S3_ACCESS_KEY_ID and SQUORUM_S3_SECRET_ACCESS_KEY. If these are
    /// not set, the standard AWS credential chain is used.
    #[arg(long, global = true, env = "SQUORUM_S3_ENDPOINT", value_name = "URL", help_heading = HEADING)]
    s3_endpoint: Option<String>,

    /// Position of the bucket name in a request
    #[arg(long, global = true, env = "SQUORUM_S3_ADDRESSING_STYLE", value_name = "STYLE", help_heading = HEADING)]
    #[arg(value_enum, default_value = "path")]
    s3_addressing_style: AddressingStyle,

    /// Region of the bucket [default: AWS_REGION, or us-east-1]
    #[arg(long, global = true, env = "SQUORUM_S3_REGION", value_name = "NAME", help_heading = HEADING)]
    s3_region: Option<String>,

    /// PEM file of the CA that signed the S3 service's certificate [default: the system's CAs]
    #[arg(long, global = true, env = "SQUORUM_S3_CA", value_name = "FILE", help_heading = HEADING)]
    s3_ca: Option<PathBuf>,

    /// Server-side encryption to request for each upload [default: the bucket's setting]
    ///
    /// This sends the header x-amz-server-side-encryption, which the policy of a bucket may require.
    #[arg(long, global = true, env = "SQUORUM_S3_ENCRYPTION", value_name = "TYPE", help_heading = HEADING)]
    #[arg(value_enum, ignore_case = true)]
    s3_encryption: Option<S3Encryption>,

    /// ID or ARN of the KMS key for server-side encryption, which then defaults to aws:kms
    #[arg(long, global = true, env = "SQUORUM_S3_KMS_KEY", value_name = "KEY", help_heading = HEADING)]
    s3_kms_key: Option<String>,
}

impl S3Arguments {
    pub(super) fn open(&self, location: &Location) -> Result<Repository, Failure> {
        Ok(Repository::open(location, &self.options()?)?)
    }

    /// Like [`open`](Self::open), but first creates a missing directory.
    pub(super) fn create(&self, location: &Location) -> Result<Repository, Failure> {
        Ok(Repository::create(location, &self.options()?)?)
    }

    fn options(&self) -> Result<S3Options, Failure> {
        // `AWS_ENDPOINT_URL` is ignored, because it usually points to Squorum's own SQS port.
        let endpoint = self
            .s3_endpoint
            .clone()
            .or_else(|| variable("AWS_ENDPOINT_URL_S3"));
        let region = self.s3_region.clone().or_else(|| variable("AWS_REGION"));
        let region = region.or_else(|| variable("AWS_DEFAULT_REGION"));
        let tls = self
            .s3_ca
            .as_deref()
            .map(|file| client_config(Some(file)))
            .transpose()?;
        let kms_key = self.s3_kms_key.as_deref().map(str::trim);
        let kms_key = kms_key.filter(|key| !key.is_empty()).map(str::to_owned);
        let encryption = match (self.s3_encryption, &kms_key) {
            (Some(S3Encryption::Aes256), Some(_)) => {
                return Err("--s3-kms-key cannot be combined with --s3-encryption AES256".into());
            }
            (None, Some(_)) => Some(S3Encryption::Kms),
            (encryption, _) => encryption,
        };
        Ok(S3Options {
            endpoint,
            addressing_style: self.s3_addressing_style,
            region: region.unwrap_or_else(|| "us-east-1".to_owned()),
            keys: keys()?,
            encryption,
            kms_key,
            tls,
        })
    }
}

/// Returns the keys that are meant only for S3. They are needed if `AWS_ACCESS_KEY_ID` holds a key for
/// the cluster.
fn keys() -> Result<Option<S3Keys>, Failure> {
    const ID: &str = "SQUORUM_S3_ACCESS_KEY_ID";
    const SECRET: &str = "SQUORUM_S3_SECRET_ACCESS_KEY";
    // A Kubernetes Secret that was made with `echo` ends in a line break.
    let variable = |name| variable(name).map(|value| value.trim().to_owned());
    match (variable(ID), variable(SECRET)) {
        (Some(access_key_id), Some(secret_access_key)) => Ok(Some(S3Keys {
            access_key_id,
            secret_access_key,
            session_token: variable("SQUORUM_S3_SESSION_TOKEN"),
        })),
        (None, None) => Ok(None),
        _ => Err(format!("set both {ID} and {SECRET}, or neither").into()),
    }
}
